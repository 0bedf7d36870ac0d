using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Text;
using Quorate.Server;

namespace Quorate.Cli.Serve.Settings;

/// <summary>
/// Finds environment variables that look like settings but are not. A misspelt one would otherwise be ignored, and the
/// node would start with the wrong configuration.
/// </summary>
internal sealed class Variables
{
    public const string OwnPrefix = "QUORATE_";

    public const string EtcdPrefix = "ETCD_";

    // QUORATE_ variables that belong to client commands or the launcher, not to a node.
    private static readonly string[] OfOthers =
        [.. ClientVariables.Names.Select(static name => OwnPrefix + name), ProgramName.Variable];

    private static readonly string[] Transports = ["TCP", "UDP", "SCTP"];

    /// <summary>Checks the names in the environment.</summary>
    /// <param name="names">The names of all environment variables.</param>
    /// <param name="valueOf">Returns a variable's value.</param>
    /// <param name="settings">The names of the settings that can be given by variables.</param>
    public Variables(IEnumerable<string> names, Func<string, string?> valueOf, IReadOnlyList<string> settings)
    {
        var known = settings.Select(static name => name.ToUpperInvariant().Replace('-', '_')).ToArray();
        var unknown = names.Order(StringComparer.Ordinal)
            .Where(name => !IsSetting(name, known))
            .Where(name => valueOf(name) is { Length: > 0 } value && !IsOfService(name, value))
            .ToArray();
        Faults =
        [
            .. unknown.Where(name => IsOwn(name) && !OfOthers.Contains(name)).Select(name => Reject(name, known)),
        ];
        Notes =
        [
            .. from name in unknown
               let meant = name.Trim(' ', '\t', TextEncoding.ByteOrderMark).ToUpperInvariant()
               where IsSetting(meant, known) && valueOf(meant) is null
               select $"The environment variable {name} is ignored; did you mean {meant}?",
        ];
        Unused = [.. unknown.Where(static name => name.StartsWith(EtcdPrefix, StringComparison.Ordinal))];
        Warnings =
        [
            .. from name in Unused
               let advice = BoolText.Parse(valueOf(name)!) == false ? null : AdviceFor(name[EtcdPrefix.Length..], known)
               where advice is not null
               select $"Ignoring the environment variable {name}. {advice}",
        ];
    }

    /// <summary>A warning for each unknown ETCD_ variable that was probably expected to have an effect.</summary>
    public IReadOnlyList<string> Warnings { get; }

    /// <summary>An error for each unknown QUORATE_ variable.</summary>
    public IReadOnlyList<string> Faults { get; }

    /// <summary>
    /// A message for each variable whose name differs from a setting's only in letter case or whitespace.
    /// </summary>
    public IReadOnlyList<string> Notes { get; }

    /// <summary>The ETCD_ variables that have no effect.</summary>
    public IReadOnlyList<string> Unused { get; }

    // Container images and older etcd versions interpret more variables than etcd does.
    private static string? AdviceFor(string name, string[] known) => name switch
    {
        "START_FROM_SNAPSHOT" or "DISASTER_RECOVERY" => "To start from a snapshot, run `quorate snapshot restore`.",
        "CA_FILE" or "PEER_CA_FILE" => $"To require certificates, set {EtcdPrefix}{name.Replace("CA", "TRUSTED_CA")}.",
        _ when name.Contains("PASSWORD", StringComparison.Ordinal) =>
            "To enable authentication, set ETCD_ROOT_PASSWORD.",
        _ => Suggestion.For(name, known) is { } meant ? $"Did you mean {EtcdPrefix}{meant}?" : null,
    };

    private static bool IsOwn(string name) => name.StartsWith(OwnPrefix, StringComparison.Ordinal);

    private static bool IsSetting(string name, string[] known) => new[] { OwnPrefix, EtcdPrefix }
        .Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal) && known.Contains(name[prefix.Length..]));

    // Kubernetes injects variables that are prefixed with each service's name, which may be "quorate" or "etcd".
    private static bool IsOfService(string name, string value) =>
        name.EndsWith("_SERVICE_HOST", StringComparison.Ordinal)
        || name.Contains("_SERVICE_PORT", StringComparison.Ordinal)
        || (name.EndsWith("_PORT", StringComparison.Ordinal) && value.Contains("://", StringComparison.Ordinal))
        || (name.Contains("_PORT_", StringComparison.Ordinal) && name.Split('_').Any(Transports.Contains));

    private static string Reject(string name, string[] known)
    {
        var meant = Suggestion.For(name, known.Select(static setting => OwnPrefix + setting));
        return meant is null
            ? $"unknown setting {name}: unset it, or see \"quorate serve --help\""
            : $"unknown setting {name}, did you mean {meant}?";
    }
}
