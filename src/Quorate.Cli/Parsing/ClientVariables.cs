using Quorate.Cli.Platform;

namespace Quorate.Cli.Parsing;

/// <summary>The environment variables of client commands. Each has a QUORATE_ form that overrides etcdctl's.</summary>
internal static class ClientVariables
{
    private static readonly string[] Prefixes = ["QUORATE_", "ETCDCTL_"];
    private static readonly string[] Secrets = ["PASSWORD", "AUTH_JWT_TOKEN", "DEST_PASSWORD"];
    private static readonly string[] Users = ["USER", "DEST_USER"];

    /// <summary>The names of the variables, without their QUORATE_ or ETCDCTL_ prefix.</summary>
    public static IReadOnlyList<string> Names { get; } =
    [
        "ENDPOINTS", "COMMAND_TIMEOUT", "DIAL_TIMEOUT", "WRITE_OUT", "CACERT", "CERT", "KEY", "INSECURE_TRANSPORT",
        "INSECURE_SKIP_TLS_VERIFY", "INSECURE_DISCOVERY", "DEST_CACERT", "DEST_CERT", "DEST_KEY",
        "DEST_INSECURE_TRANSPORT", "DEST_INSECURE_SKIP_TLS_VERIFY", .. Secrets, .. Users,
    ];

    /// <summary>
    /// Returns the name and untrimmed value of the QUORATE_ variable, or of etcdctl's if that one is blank; null if
    /// both are blank.
    /// </summary>
    public static (string Name, string Value)? Find(CliContext context, string name)
    {
        foreach (var prefix in Prefixes)
        {
            if (context.Environment(prefix + name) is { } value && !string.IsNullOrWhiteSpace(value))
            {
                return (prefix + name, value);
            }
        }

        return null;
    }

    /// <summary>Removes passwords and tokens from the environment of a child process. User names stay.</summary>
    public static void RemoveSecrets(IDictionary<string, string?> environment)
    {
        foreach (var prefix in Prefixes)
        {
            Array.ForEach(Secrets, name => environment.Remove(prefix + name));
            foreach (var name in Users.Select(name => prefix + name).Where(environment.ContainsKey))
            {
                environment[name] = environment[name]?.Split(':')[0];
            }
        }
    }
}
