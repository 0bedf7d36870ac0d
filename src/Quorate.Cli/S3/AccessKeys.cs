using Amazon.Runtime;

namespace Quorate.Cli.S3;

/// <summary>One set of AWS credentials, with its expiry if that is known.</summary>
internal sealed class AccessKeys(ImmutableCredentials keys, DateTime? expiresAt = null) : AWSCredentials
{
    public DateTimeOffset? ExpiresAt { get; } = expiresAt?.ToUniversalTime();

    /// <summary>Validates the credentials in a service's response.</summary>
    public static AccessKeys FromResponse(string? id, string? secret, string? token, DateTime? expiresAt) =>
        $"{id}{token}".Any(static c => c is < ' ' or > '~')
            ? throw AwsException.Invalid("its credentials are not printable ASCII")
            : new(
                new(AwsException.Require(id, "AccessKeyId"), AwsException.Require(secret, "SecretAccessKey"), token),
                expiresAt);

    public override ImmutableCredentials GetCredentials() => keys;
}
