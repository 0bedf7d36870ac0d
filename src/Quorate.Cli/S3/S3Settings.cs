using Amazon;
using Amazon.Runtime;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;

namespace Quorate.Cli.S3;

/// <summary>The S3 settings from flags, the standard AWS variables and the AWS profile files.</summary>
/// <exception cref="CommandException">A variable is invalid.</exception>
internal sealed class S3Settings(Func<string, string?> environment, string addressing, string? kmsKeyId)
{
    public const string DefaultRegion = "us-east-1";

    /// <summary>The custom endpoint; null for Amazon S3.</summary>
    public string? Endpoint { get; } = ReadEndpoint(environment, "AWS_ENDPOINT_URL_S3");

    /// <summary>The custom endpoint of the token service; null for Amazon's.</summary>
    public string? StsEndpoint => ReadEndpoint(Variable, "AWS_ENDPOINT_URL_STS");

    public string? KmsKeyId => kmsKeyId;

    /// <summary>The clock for the expiry of credentials and the pauses between attempts.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    public string ProfileName => Variable("AWS_PROFILE") ?? "default";

    /// <summary>Reads the settings of a command that does not have the flags of <c>quorate serve</c>.</summary>
    public static S3Settings Read(Func<string, string?> environment)
    {
        const string name = "QUORATE_BACKUP_S3_ADDRESSING";
        var style = NonEmpty(environment(name))?.ToLowerInvariant() ?? "auto";
        return style is "auto" or "path" or "virtual"
            ? new S3Settings(environment, style, NonEmpty(environment("QUORATE_BACKUP_S3_KMS_KEY_ID")))
            : throw CommandException.Usage($"{name} must be auto, path or virtual");
    }

    public string? Variable(string name) => NonEmpty(environment(name));

    /// <summary>Returns the CAs to trust besides the system's, if the variable or the profile names any.</summary>
    public CaBundle? FindCaBundle()
    {
        const string name = "AWS_CA_BUNDLE";
        if (Variable(name) is { } path)
        {
            return new CaBundle(name, HomePath.Expand(path, environment));
        }

        return ReadProfile(ProfileName).TryGetValue("ca_bundle", out var inProfile)
            ? new CaBundle("the AWS profile's ca_bundle", HomePath.Expand(inProfile, environment))
            : null;
    }

    public bool UsesPathStyle(bool isCustomEndpoint) => addressing == "auto" ? isCustomEndpoint : addressing == "path";

    /// <summary>Sets a client's endpoint and region. Without any region, the SDK asks the EC2 instance.</summary>
    public void Apply(ClientConfig config, string? endpoint, string? defaultRegion)
    {
        var region = Variable("AWS_REGION") ?? Variable("AWS_DEFAULT_REGION")
            ?? ReadProfile(ProfileName).GetValueOrDefault("region") ?? defaultRegion;

        // The SDK reads ServiceURL from the profile.
        if ((endpoint ?? config.ServiceURL) is { } url)
        {
            config.ServiceURL = url;
            config.AuthenticationRegion = region ?? DefaultRegion;
        }
        else if (region is not null)
        {
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(region);
        }

        // The SDK's own retries cover neither a stalled request nor a download that breaks halfway.
        config.MaxErrorRetry = 0;
    }

    /// <summary>Returns a profile's settings, if any. The credentials file overrides the config file.</summary>
    public Dictionary<string, string> ReadProfile(string name)
    {
        var values = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        ReadSection(Variable("AWS_CONFIG_FILE") ?? "~/.aws/config", name, values);
        ReadSection(Variable("AWS_SHARED_CREDENTIALS_FILE") ?? "~/.aws/credentials", name, values);
        return values;
    }

    private static string? NonEmpty(string? text) => string.IsNullOrWhiteSpace(text) ? null : text.Trim();

    private static string? ReadEndpoint(Func<string, string?> variables, string specificName)
    {
        var name = NonEmpty(variables(specificName)) is null ? "AWS_ENDPOINT_URL" : specificName;
        return NonEmpty(variables(name)) is not { } text ? null
            : Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", UserInfo: "" }
                ? text
                : throw CommandException.Usage($"{name} must be a URL such as https://s3.example.com:9000");
    }

    private void ReadSection(string path, string profile, Dictionary<string, string> values)
    {
        path = HomePath.Expand(path, environment);
        var isInside = false;
        foreach (var line in File.Exists(path) ? File.ReadLines(path) : [])
        {
            var text = $" {line.Replace('\t', ' ')}".Split([" #", " ;"], StringSplitOptions.None)[0].Trim();
            if (text.StartsWith('['))
            {
                var title = text[1..].Split(']')[0].Trim();
                isInside = profile == (title.Split(' ', 2) is ["profile", var name] ? name.Trim(' ', '"') : title);
            }
            else if (isInside && text.Split('=', 2, StringSplitOptions.TrimEntries) is [var key, not "" and var value])
            {
                values[key] = value;
            }
        }
    }
}
