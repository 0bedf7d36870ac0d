using System.Globalization;
using Amazon.Runtime;
using Amazon.Runtime.Credentials;
using Profile = System.Collections.Generic.Dictionary<string, string>;

namespace Quorate.Cli.S3;

/// <summary>
/// Finds credentials in the standard AWS sources. A source that is configured but fails is an error, so that backups
/// never use another identity. The SDK's own chain uses reflection, and HTTP clients that cannot be replaced.
/// </summary>
internal sealed class CredentialChain(S3Settings settings, CancellationToken cancellationToken)
{
    private const string NoneFound = "found no AWS credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, "
        + "AWS_ROLE_ARN and AWS_WEB_IDENTITY_TOKEN_FILE, or AWS_PROFILE";

    private static readonly TimeSpan ProviderTimeout = TimeSpan.FromMinutes(1);
    private readonly CredentialServices _services = new(settings, cancellationToken);
    private readonly HashSet<string> _visited = [];

    public AccessKeys Load()
    {
        var (name, profile) = (settings.ProfileName, settings.ReadProfile(settings.ProfileName));
        var keysAreSource = profile.GetValueOrDefault("credential_source")?.ToLowerInvariant() == "environment";
        if (!keysAreSource && ReadKeys(settings.Variable) is { } keys)
        {
            return keys;
        }

        if (profile.Count == 0 && name != "default")
        {
            throw InvalidProfile(name, "does not exist; check AWS_PROFILE and AWS_CONFIG_FILE");
        }

        var assumesRole = profile.ContainsKey("source_profile") || profile.ContainsKey("credential_source");
        return (assumesRole ? null : FromWebIdentity(profile)) ?? FromProfile(name, profile)
            ?? _services.GetContainerCredentials()
            ?? FromInstance(static () => DefaultAWSCredentialsIdentityResolver.GetCredentials());
    }

    // Variables and profiles use the same names, apart from their case.
    private static AccessKeys? ReadKeys(Func<string, string?> read) =>
        (read("AWS_ACCESS_KEY_ID"), read("AWS_SECRET_ACCESS_KEY") ?? read("AWS_SECRET_KEY")) switch
        {
            ({ } id, { } secret) => new AccessKeys(new(id, secret, read("AWS_SESSION_TOKEN"))),
            (null, _) => null,
            _ => throw new AwsException("AWS_ACCESS_KEY_ID is set, but AWS_SECRET_ACCESS_KEY is not"),
        };

    private static AwsException InvalidProfile(string name, string why) => new($"the AWS profile '{name}' {why}");

    private AccessKeys? FromWebIdentity(Profile profile)
    {
        if (settings.Variable("AWS_WEB_IDENTITY_TOKEN_FILE") is not { } file)
        {
            return null;
        }

        var arn = settings.Variable("AWS_ROLE_ARN") ?? profile.GetValueOrDefault("role_arn")
            ?? throw new AwsException("AWS_WEB_IDENTITY_TOKEN_FILE is set, but AWS_ROLE_ARN is not");
        return _services.AssumeRole(new Role(arn, settings.Variable("AWS_ROLE_SESSION_NAME")), file);
    }

    private AccessKeys? FromProfile(string name, Profile profile)
    {
        if (!_visited.Add(name))
        {
            throw InvalidProfile(name, "is part of a source_profile cycle");
        }

        if (!profile.TryGetValue("role_arn", out var arn))
        {
            return ReadKeys(profile.GetValueOrDefault) ?? FromProcess(profile)
                ?? (profile.ContainsKey("sso_role_name") ? throw InvalidProfile(name, "uses SSO, which is not "
                    + "supported; use the variables from `aws configure export-credentials --format env`") : null);
        }

        int? seconds = !profile.TryGetValue("duration_seconds", out var text) ? null
            : int.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number
            : throw InvalidProfile(name, "has a duration_seconds that is not a number");
        var role = new Role(
            arn, profile.GetValueOrDefault("role_session_name"), profile.GetValueOrDefault("external_id"), seconds);
        return profile.ContainsKey("mfa_serial") ? throw InvalidProfile(name, "uses MFA, which is not supported")
            : profile.TryGetValue("web_identity_token_file", out var file) ? _services.AssumeRole(role, file)
            : _services.AssumeRole(role, FindSource(name, profile));
    }

    private AccessKeys FindSource(string name, Profile profile)
    {
        if (profile.TryGetValue("source_profile", out var sourceName))
        {
            // A source's keys override its role, so that a profile can be its own source.
            var source = settings.ReadProfile(sourceName);
            return ReadKeys(source.GetValueOrDefault) ?? FromProfile(sourceName, source)
                ?? throw InvalidProfile(sourceName, $"has no credentials, but is the source_profile of '{name}'");
        }

        return profile.GetValueOrDefault("credential_source")?.ToLowerInvariant() switch
        {
            "environment" => ReadKeys(settings.Variable),
            "ecscontainer" => _services.GetContainerCredentials(),
            "ec2instancemetadata" => FromInstance(static () => new InstanceProfileAWSCredentials()),
            _ => null,
        } ?? throw InvalidProfile(name, "needs a source_profile, or a credential_source that has credentials");
    }

    private AccessKeys? FromProcess(Profile profile) => !profile.TryGetValue("credential_process", out var command)
        ? null
        : RunProvider(() =>
        {
            using var process = new ProcessAWSCredentials(command);
            var state = process.DetermineProcessCredential();
            return new AccessKeys(state.Credentials, state.Expiration);
        });

    private AccessKeys FromInstance(Func<AWSCredentials> findProvider)
    {
        try
        {
            return bool.TryParse(settings.Variable("AWS_EC2_METADATA_DISABLED"), out var isDisabled) && isDisabled
                ? throw new AwsException(NoneFound)
                : RunProvider(() => new AccessKeys(findProvider().GetCredentials()));
        }
        catch (Exception fault) when (fault is AmazonClientException or AmazonServiceException or TimeoutException)
        {
            throw new AwsException($"{NoneFound} ({fault.Message.Trim().Split('\n')[^1].TrimEnd('.')})");
        }
    }

    // The asynchronous methods of the SDK's providers would resume on an I/O thread. Their blocking methods cannot be
    // cancelled, so they get their own thread.
    private AccessKeys RunProvider(Func<AccessKeys> load) => Task.Factory
        .StartNew(load, cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default)
        .WaitAsync(ProviderTimeout, cancellationToken).GetAwaiter().GetResult();
}
