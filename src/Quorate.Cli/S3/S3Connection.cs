using Amazon.Runtime;
using Amazon.S3;

namespace Quorate.Cli.S3;

/// <summary>Configures the S3 client, and makes blocking calls with current credentials.</summary>
internal sealed class S3Connection(S3Settings settings) : IDisposable
{
    private readonly AwsHttp _http = new(settings.Endpoint ?? "S3", settings.Time)
    {
        FindCaBundle = settings.FindCaBundle,
    };

    private readonly CredentialCache _credentials = new(settings);
    private AmazonS3Client? _client;

    /// <inheritdoc cref="AwsHttp.Call"/>
    public T Call<T>(
        string action, Func<AmazonS3Client, CancellationToken, Task<T>> send, TimeSpan timeout,
        CancellationToken cancellationToken)
    {
        for (var isRepeated = false; ; isRepeated = true)
        {
            _credentials.Refresh(isRejected: isRepeated, cancellationToken);
            try
            {
                return _http.Call(action, token => send(_client ??= CreateClient(), token), timeout, cancellationToken);
            }
            catch (AwsException fault) when (
                !isRepeated
                && fault.Code is "ExpiredToken" or "InvalidToken" or "TokenRefreshRequired" or "InvalidAccessKeyId")
            {
                // The credentials were revoked, or expired early by this machine's clock.
            }
        }
    }

    /// <summary>Deletes an object or an upload. It may be gone already, for example after a lost response.</summary>
    public void Delete<T>(
        string action, Func<AmazonS3Client, CancellationToken, Task<T>> send, CancellationToken cancellationToken)
    {
        try
        {
            Call(action, send, AwsHttp.RequestTimeout, cancellationToken);
        }
        catch (AwsException fault) when (fault.Code is "NoSuchKey" or "NoSuchUpload")
        {
            // Nothing is left to delete.
        }
    }

    public void Dispose()
    {
        _client?.Dispose();
        _http.Dispose();
    }

    private AmazonS3Client CreateClient()
    {
        var config = new AmazonS3Config
        {
            HttpClientFactory = _http,

            // Many S3-compatible servers reject the newer checksums. Parts carry a Content-MD5 instead.
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        settings.Apply(config, settings.Endpoint, defaultRegion: null);
        config.ForcePathStyle = settings.UsesPathStyle(isCustomEndpoint: config.ServiceURL is not null);
        return new AmazonS3Client(_credentials, config);
    }
}
