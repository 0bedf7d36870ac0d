using System.Net;
using System.Net.Sockets;
using Amazon;
using Amazon.Runtime;
using Amazon.Runtime.Credentials;
using Amazon.S3;
using Quorate.Server;
using Shared;

namespace Quorate.Cli.Common.S3;

/// <summary>Configures the AWS SDK, and makes blocking calls with timeouts, retries and readable errors.</summary>
internal sealed class S3Connection(Func<string, string?> environment) : IDisposable
{
    public static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(15);
    public static readonly TimeSpan TransferTimeout = TimeSpan.FromMinutes(2);

    private const int AttemptsMax = 5;
    private const int FirstPauseMs = 250;

    private readonly string? _endpoint = ReadEndpoint(environment);
    private AmazonS3Client? _client;
    private HttpClient? _http;
    private volatile Action? _onProgress;

    /// <summary>The custom endpoint; null for Amazon S3.</summary>
    /// <exception cref="CommandException">The variable is not a URL.</exception>
    public static string? ReadEndpoint(Func<string, string?> environment)
    {
        var name = string.IsNullOrEmpty(environment("AWS_ENDPOINT_URL_S3"))
            ? "AWS_ENDPOINT_URL"
            : "AWS_ENDPOINT_URL_S3";
        return environment(name)?.Trim() is not { Length: > 0 } text ? null
            : Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", UserInfo: "" }
                ? text
                : throw CommandException.Usage($"{name} must be a URL such as https://s3.example.com:9000");
    }

    /// <summary>Sends a request, and repeats it after a transient failure.</summary>
    /// <param name="action">What the request does, to follow "cannot" in an error.</param>
    /// <param name="send">Makes one attempt.</param>
    /// <param name="timeout">How long an attempt may go without sending or receiving data.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="IOException">The request failed.</exception>
    public T Call<T>(
        string action, Func<AmazonS3Client, CancellationToken, Task<T>> send, TimeSpan timeout,
        CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(timeout);
            _onProgress = () => Extend(limit, timeout);
            try
            {
                return send(_client ??= CreateClient(), limit.Token).GetAwaiter().GetResult();
            }
            catch (Exception fault)
            {
                // Catch every exception, because the AWS SDK and its credential providers share no exception type.
                cancellationToken.ThrowIfCancellationRequested();
                if (attempt == AttemptsMax || !IsTransient(fault))
                {
                    throw new IOException($"cannot {action}: {LogText.OneLine(Explain(fault))}", fault);
                }
            }

            cancellationToken.WaitHandle.WaitOne(FirstPauseMs << (attempt - 1));
        }
    }

    public void Dispose()
    {
        _client?.Dispose();
        _http?.Dispose();
    }

    private static void Extend(CancellationTokenSource limit, TimeSpan timeout)
    {
        try
        {
            limit.CancelAfter(timeout);
        }
        catch (ObjectDisposedException)
        {
            // The data arrived after the attempt had finished.
        }
    }

    private static bool IsTransient(Exception? fault) => fault switch
    {
        null => false,
        HttpRequestException or IOException or SocketException => true,
        OperationCanceledException or TimeoutException => true,
        AmazonServiceException { StatusCode: HttpStatusCode.NotImplemented } => false,
        AmazonServiceException { StatusCode: >= HttpStatusCode.InternalServerError } => true,
        AmazonServiceException { StatusCode: HttpStatusCode.TooManyRequests or HttpStatusCode.RequestTimeout } => true,
        AmazonServiceException { ErrorCode: "RequestTimeout" or "BadDigest" or "InternalError" or "SlowDown" } => true,
        _ => IsTransient(fault.InnerException),
    };

    private string Explain(Exception fault) => fault switch
    {
        OperationCanceledException or TimeoutException => $"{_endpoint ?? "S3"} did not respond in time",
        HttpRequestException { InnerException: DialException dial } => $"{_endpoint ?? "S3"}: {dial.Message}",
        HttpRequestException => $"{_endpoint ?? "S3"}: {fault.GetBaseException().Message}",
        AmazonS3Exception { ErrorCode: "NoSuchBucket" } => "the bucket does not exist; create it first",
        AmazonS3Exception { ErrorCode: "NoSuchKey" } => "it does not exist; `quorate snapshot list` shows the backups",
        AmazonS3Exception { StatusCode: HttpStatusCode.Forbidden } denied =>
            $"access was denied ({denied.ErrorCode}); check AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and the "
            + "bucket's permissions",
        AmazonS3Exception { ErrorCode: "PermanentRedirect" or "AuthorizationHeaderMalformed" } =>
            $"{fault.Message.TrimEnd('.')}; check AWS_REGION",
        AmazonClientException => "check that AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION or "
            + $"AWS_ENDPOINT_URL are set ({fault.Message.Split('\n')[0].Trim().TrimEnd('.', ':')})",
        _ => fault.Message,
    };

    // Settings that no environment variable supplies come from the AWS profile, or the container's or instance's role.
    private AmazonS3Client CreateClient()
    {
        _http ??= new OutgoingHttp { OnProgress = () => _onProgress?.Invoke() }.CreateClient(Timeout.InfiniteTimeSpan);
        var config = new AmazonS3Config
        {
            HttpClientFactory = new SharedClientFactory(_http),

            // The SDK's own retries cover neither a stalled request nor a download that breaks halfway.
            MaxErrorRetry = 0,

            // Many S3-compatible servers reject the newer checksums. Parts carry a Content-MD5 instead.
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        var region = Variable("AWS_REGION") ?? Variable("AWS_DEFAULT_REGION");
        if ((_endpoint ?? config.ServiceURL) is { } endpoint)
        {
            config.ServiceURL = endpoint;
            config.ForcePathStyle = true;
            config.AuthenticationRegion = region ?? "us-east-1";
        }
        else if (region is not null)
        {
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(region);
        }

        return (Variable("AWS_ACCESS_KEY_ID"), Variable("AWS_SECRET_ACCESS_KEY"), Variable("AWS_SESSION_TOKEN")) switch
        {
            ({ } id, { } secret, { } token) => new AmazonS3Client(id, secret, token, config),
            ({ } id, { } secret, null) => new AmazonS3Client(id, secret, config),
            _ => new AmazonS3Client(new DefaultCredentials(config), config),
        };
    }

    private string? Variable(string name) => environment(name)?.Trim() is { Length: > 0 } value ? value : null;

    private sealed class SharedClientFactory(HttpClient http) : HttpClientFactory
    {
        public override HttpClient CreateHttpClient(IClientConfig clientConfig) => http;

        public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;

        public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => false;
    }

    // The SDK's credential providers create HTTP clients that cannot be replaced, so their asynchronous methods would
    // resume on an I/O thread, and sign the request there. Their blocking methods stay on the calling thread.
    private sealed class DefaultCredentials(AmazonS3Config config) : AWSCredentials
    {
        public override ImmutableCredentials GetCredentials() =>
            DefaultAWSCredentialsIdentityResolver.GetCredentials(config).GetCredentials();

        public override Task<ImmutableCredentials> GetCredentialsAsync() => Task.FromResult(GetCredentials());
    }
}
