using System.Text.RegularExpressions;
using Quorate.Cli.Errors;

namespace Quorate.Cli.S3;

/// <summary><c>s3://BUCKET/KEY</c>. As in the AWS CLI, the key is literal text and is not percent-decoded.</summary>
internal sealed partial record S3Url(string Bucket, string Key)
{
    /// <summary>The part of the key after its last slash.</summary>
    public string Name => Key[(Key.LastIndexOf('/') + 1)..];

    public S3Url Parent => this with { Key = Key[..^Name.Length] };

    /// <exception cref="CommandException">The URL is invalid. It may hold a secret, so it is not shown.</exception>
    public static S3Url Parse(string text)
    {
        text = text.Trim();
        if (!text.StartsWith("s3:", StringComparison.OrdinalIgnoreCase))
        {
            throw CommandException.Usage(
                $"backups do not support the URL scheme '{text.Split(':')[0]}': use a local path or s3://BUCKET/PATH, "
                + "and set AWS_ENDPOINT_URL for S3-compatible storage");
        }

        if (Pattern().Match(text) is not { Success: true, Groups: var parts })
        {
            throw CommandException.Usage(
                "an S3 URL must have the form s3://BUCKET/PATH, without credentials, a port or a query: set those in "
                + "AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_ENDPOINT_URL");
        }

        // Reject empty, "." and ".." segments. Some servers normalize them, and would then not list the backups under
        // the same prefix.
        var segments = parts[2].Value.Split('/');
        return segments.SkipLast(1).Contains("") || segments.Any(static segment => segment is "." or "..")
            ? throw CommandException.Usage("the path of an S3 URL must not contain '//', '.' or '..' segments")
            : new S3Url(parts[1].Value, parts[2].Value);
    }

    public S3Url Child(string name) => this with { Key = Name.Length == 0 ? Key + name : $"{Key}/{name}" };

    public override string ToString() => $"s3://{Bucket}/{Key}";

    [GeneratedRegex(@"^s3://([a-z0-9][a-z0-9._-]*)(?:/([^?\p{Cc}]*))?\z", RegexOptions.IgnoreCase)]
    private static partial Regex Pattern();
}
