using Amazon.Runtime;

namespace Quorate.Cli.S3;

/// <summary>Holds the credentials that sign requests, and renews them halfway to their expiry.</summary>
internal sealed class CredentialCache(S3Settings settings) : AWSCredentials
{
    private const double KeepSecondsMin = 1, KeepSecondsMax = 3600;

    // Credentials without an expiry are reloaded too, because their file may be replaced.
    private const double ReloadSeconds = 60;

    private AccessKeys? _keys;
    private DateTimeOffset _refreshAt;

    public override ImmutableCredentials GetCredentials() => _keys!.GetCredentials();

    /// <summary>Loads new credentials if they are due, or if S3 has rejected the current ones.</summary>
    /// <exception cref="AwsException">There are no valid credentials.</exception>
    public void Refresh(bool isRejected, CancellationToken cancellationToken)
    {
        if (!isRejected && settings.Time.GetUtcNow() < _refreshAt)
        {
            return;
        }

        try
        {
            _keys = new CredentialChain(settings, cancellationToken).Load();
        }
        catch (Exception fault)
        {
            // Catch every exception, because files, processes and the SDK's providers share no exception type.
            cancellationToken.ThrowIfCancellationRequested();
            var isStillValid = !isRejected && settings.Time.GetUtcNow() < _keys?.ExpiresAt;
            if (!isStillValid)
            {
                throw fault as AwsException ?? new AwsException($"cannot load the AWS credentials: {fault.Message}");
            }
        }

        var now = settings.Time.GetUtcNow();
        var seconds = _keys!.ExpiresAt is { } expiry ? (expiry - now).TotalSeconds / 2 : ReloadSeconds;
        _refreshAt = now.AddSeconds(Math.Clamp(seconds, KeepSecondsMin, KeepSecondsMax));
    }
}
