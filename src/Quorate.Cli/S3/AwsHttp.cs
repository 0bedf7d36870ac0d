using System.Net.Sockets;
using System.Text.Json;
using Amazon.Runtime;
using Quorate.Server;
using Shared;

namespace Quorate.Cli.S3;

/// <summary>
/// The HTTP client for S3 or a credential service. It makes one blocking call at a time, with timeouts, retries and
/// readable errors.
/// </summary>
internal sealed class AwsHttp : HttpClientFactory, IDisposable
{
    public static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(15);

    // The system's send buffer can hold this much, and hides the progress of those bytes.
    private const double BufferedBytesMax = 8 << 20;
    private const int AttemptsMax = 5;
    private const int FirstPauseMs = 250;

    private static readonly TimeSpan UploadTimeoutMax = TimeSpan.FromMinutes(2);

    private readonly string _server;
    private readonly TimeProvider _time;
    private readonly bool _usesProxy;
    private HttpClient? _client;
    private volatile Attempt? _attempt;

    /// <param name="server">The server's name in errors.</param>
    /// <param name="time">Times the attempts and the pauses between them.</param>
    /// <param name="usesProxy">Whether the proxy variables apply.</param>
    public AwsHttp(string server, TimeProvider time, bool usesProxy = true)
    {
        _server = server;
        _time = time;
        _usesProxy = usesProxy;
    }

    /// <summary>Returns the CAs to trust. It is called at the first request, so that it cannot fail startup.</summary>
    public Func<CaBundle?> FindCaBundle { get; init; } = static () => null;

    public HttpClient Client => _client ??= CreateClient();

    /// <summary>How long an upload of this size may go without visible progress.</summary>
    public static TimeSpan UploadTimeout(long bytes) =>
        RequestTimeout + ((UploadTimeoutMax - RequestTimeout) * Math.Min(1, bytes / BufferedBytesMax));

    /// <summary>Sends a request, and repeats it after a transient failure.</summary>
    /// <param name="action">What the request does, to follow "cannot" in an error.</param>
    /// <param name="send">Makes one attempt.</param>
    /// <param name="timeout">How long an attempt may go without sending or receiving data.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="AwsException">The request failed.</exception>
    public T Call<T>(
        string action, Func<CancellationToken, Task<T>> send, TimeSpan timeout, CancellationToken cancellationToken)
    {
        for (var count = 1; ; count++)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(timeout);
            var attempt = _attempt = new Attempt(limit, timeout, _time);
            try
            {
                return send(limit.Token).GetAwaiter().GetResult();
            }
            catch (Exception fault)
            {
                // Catch every exception, because those of the AWS SDK share no type.
                cancellationToken.ThrowIfCancellationRequested();
                var error = attempt.Error ?? Explain(fault);
                if (count == AttemptsMax || !error.IsTransient)
                {
                    throw new AwsException($"cannot {action}: {error.Message}") { Code = error.Code };
                }
            }

            Task.Delay(TimeSpan.FromMilliseconds(FirstPauseMs << (count - 1)), _time, cancellationToken)
                .GetAwaiter().GetResult();
        }
    }

    public override HttpClient CreateHttpClient(IClientConfig clientConfig) => Client;

    public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;

    public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => false;

    public void Dispose() => _client?.Dispose();

    private HttpClient CreateClient()
    {
        var check = new CertificateCheck(_server, FindCaBundle(), _time);
        return new OutgoingHttp
        {
            OnProgress = () => _attempt?.OnProgress(),
            Wrap = handler => new AwsResponseFilter(handler, error => _attempt?.Error = error),
        }.CreateClient(Timeout.InfiniteTimeSpan, handler =>
        {
            handler.UseProxy = _usesProxy;
            check.ApplyTo(handler.SslOptions);
        });
    }

    private AwsException Explain(Exception fault) => fault switch
    {
        _ when fault.GetBaseException() is AwsException known => known,
        OperationCanceledException or TimeoutException =>
            new($"{_server} did not respond in time") { IsTransient = true },
        { InnerException: DialException dial } => new($"{_server}: {dial.Message}") { IsTransient = true },
        HttpRequestException or IOException or SocketException =>
            new($"{_server}: {fault.GetBaseException().Message}") { IsTransient = true },

        // Their messages may quote a response with credentials.
        AmazonUnmarshallingException or JsonException or FormatException or OverflowException =>
            AwsException.Invalid("it cannot be parsed"),
        { InnerException: { } inner } => Explain(inner),
        AmazonClientException => new($"{fault.Message.TrimEnd('.')}; check AWS_REGION and AWS_ENDPOINT_URL"),
        _ => new(fault.Message),
    };

    private sealed class Attempt(CancellationTokenSource limit, TimeSpan timeout, TimeProvider time)
    {
        // An endless trickle of data, or of redirects, is cut off after this many timeouts.
        private const int TimeoutsMax = 20;

        private readonly long _started = time.GetTimestamp();

        /// <summary>The error in the last response.</summary>
        public AwsException? Error { get; set; }

        public void OnProgress()
        {
            try
            {
                if (time.GetElapsedTime(_started) < TimeoutsMax * timeout)
                {
                    limit.CancelAfter(timeout);
                }
            }
            catch (ObjectDisposedException)
            {
                // The data arrived after the attempt had finished.
            }
        }
    }
}
