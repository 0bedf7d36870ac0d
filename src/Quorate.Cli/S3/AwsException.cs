using Quorate.Cli.Text;

namespace Quorate.Cli.S3;

/// <summary>A request to S3 or to a credential service has failed.</summary>
internal sealed class AwsException(string message) : IOException(LogText.OneLine(message))
{
    private const int ReasonCharsMax = 1000;

    /// <summary>The server's error code, if it sent one.</summary>
    public string? Code { get; init; }

    public bool IsTransient { get; init; }

    public static AwsException Invalid(string why) => new($"the response is invalid: {why}") { IsTransient = true };

    /// <summary>Returns a field of a response, or throws if it is missing.</summary>
    public static string Require(string? value, string field) =>
        string.IsNullOrWhiteSpace(value) ? throw Invalid($"it has no {field}") : value;

    /// <summary>Describes an error response in the server's own words, with the next step if it is known.</summary>
    public static AwsException Rejected(int status, string? code, string reason)
    {
        // After a blank line, the token service quotes the signed request, which may include a session token.
        reason = reason.Trim().Split("\n\n")[0].TrimEnd('.');
        var text = $"{code ?? $"HTTP {status}"}{(reason.Length > 0 ? ": " : "")}{reason}";
        text = text.Length > ReasonCharsMax ? $"{text[..ReasonCharsMax]}..." : text;
        return new(code switch
        {
            "NoSuchBucket" => $"the bucket does not exist ({text}); create it first",
            "NoSuchKey" => $"it does not exist ({text}); `quorate snapshot list` shows the backups",
            "PermanentRedirect" or "AuthorizationHeaderMalformed" or "InvalidRegionName" => $"{text}; check AWS_REGION",
            "RequestTimeTooSkewed" => $"{text}; check this machine's clock",
            "InvalidObjectState" => $"{text}; restore the object from its archive storage class first",
            "InvalidAccessKeyId" or "SignatureDoesNotMatch" =>
                $"access was denied ({text}); check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or the profile",
            _ => status is 401 or 403 ? $"access was denied ({text})" : text,
        })
        {
            Code = code,
            IsTransient = status is 307 or 408 or 429 or (>= 500 and not 501)
                || code is "RequestTimeout" or "BadDigest" or "InternalError" or "SlowDown" or "ServiceUnavailable"
                    or "OperationAborted" or "Throttling" or "ThrottlingException" or "KMS.ThrottlingException"
                    or "IDPCommunicationError" or "InvalidIdentityToken",
        };
    }
}
