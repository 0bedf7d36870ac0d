using Quorate.Cli.Parsing;
using Quorate.Cli.Serve.Settings;
using Quorate.Server;

namespace Quorate.Cli.Serve.Spellings;

/// <summary>
/// Reads the settings of <c>quorate serve</c>. It maps flags in the style of etcd, raftdb or Permazen to the names in
/// <see cref="SettingTable"/>, adds environment variables and the config file, and validates the result.
/// </summary>
internal sealed class ServeStart
{
    private static readonly string[] Prefixes = [Variables.OwnPrefix, Variables.EtcdPrefix];

    // The settings that identify a node. Quorate also accepts the environment variables of another key/value store,
    // balsa, but ignores them if a flag or variable sets any of these settings.
    private static readonly string[] IdentitySettings =
        ["name", "data-dir", "listen-client-urls", "listen-peer-urls", "initial-cluster", SettingTable.ConfigFileFlag];

    private readonly EtcdSpelling _etcd = new();
    private readonly RaftdbSpelling _raftdb = new();
    private readonly PermazenSpelling _permazen = new();
    private readonly BalsaSpelling _balsa;
    private readonly SettingLayer[] _variables;
    private readonly Func<string, string?> _environment;
    private readonly Func<string?> _hostName;

    /// <param name="environment">The variables of the process.</param>
    /// <param name="hostName">The name of this machine, if it can be looked up.</param>
    public ServeStart(Func<string, string?> environment, Func<string?> hostName)
    {
        _balsa = new BalsaSpelling(environment);
        _variables = [.. Prefixes.Select(prefix => SettingSources.Environment(prefix, environment))];
        _environment = environment;
        _hostName = hostName;
    }

    /// <summary>Whether the default is to log only warnings and errors, and no slow requests or applies.</summary>
    public bool IsQuiet { get; init; }

    /// <summary>Whether the config file overrides flags and <c>ETCD_</c> variables, which etcd ignores then.</summary>
    public bool PrefersFile { get; init; }

    /// <summary>The names of all environment variables, for detecting misspelt settings.</summary>
    public IReadOnlyList<string> VariableNames { get; init; } = [];

    /// <summary>Every flag that <c>serve</c> knows.</summary>
    public static IReadOnlyList<ServeFlag> AllFlags { get; } =
    [
        .. new EtcdSpelling().Flags, .. new RaftdbSpelling().Flags, .. new PermazenSpelling().Flags,
        .. ServeFlag.Common, .. EtcdOthers.Flags,
    ];

    /// <summary>Every key that a config file may have.</summary>
    public static IReadOnlyList<string> FileKeys { get; } =
    [
        .. SettingTable.All.Where(setting => setting.Scope.HasFlag(SettingScope.ConfigFile))
            .SelectMany(setting => setting.Names).Distinct(),
        .. EtcdOthers.All.Select(setting => setting.Name),
    ];

    /// <summary>Reads and validates the settings.</summary>
    /// <param name="given">The command line.</param>
    /// <param name="faults">All errors. If there are any, the returned settings are invalid.</param>
    public ServeSettings Read(GivenFlags given, out IReadOnlyList<string> faults)
    {
        var draft = new SettingDraft();
        foreach (var flag in ServeFlag.Common.Concat(EtcdOthers.Flags))
        {
            draft.Set(flag.Name, given.Find(flag));
        }

        if (IsQuiet)
        {
            draft.Default("log-level", "warn", "--log-level");
            draft.Default("warning-unary-request-duration", "24h", "--warning-unary-request-duration");
            draft.Default("warning-apply-duration", "24h", "--warning-apply-duration");
        }

        // etcd-style flags can be mixed with the flags of one other system. Both are translated into one SettingDraft,
        // which detects a setting that was given in both styles.
        _etcd.Translate(given, draft);
        var style = Pick(given, draft);
        style?.Translate(given, draft);
        var file = ReadConfigFile(draft);
        var (inFile, forEtcd) = (file?.Layer ?? (_ => null), new SettingSources(draft.Given, _variables[1]));
        var sources = PrefersFile && file is not null
            ? new SettingSources(_variables[0], inFile, draft.Given, _variables[1], draft.Defaults)
            : new SettingSources([draft.Given, .. _variables, inFile, draft.Defaults]);
        var values = new EtcdValues(sources, draft.Warnings);
        var raw = new GivenSettings(sources, values.Find, Parse(values));
        var settings = new ServeSettingsReader(raw, draft, _hostName, _environment).Read();
        settings = settings with
        {
            EtcdDataDirectory = style is null ? EtcdDirectoryOf(file is null ? forEtcd : new(inFile)) : null,
        };
        var isRestart = DirectoryChecks.FindUnconverted(settings) is not null
            || (!settings.Node.InMemory && DirectoryChecks.IsInitialized(settings.DataDirectory));
        var foreign = new ForeignSettings(EtcdOthers.All, sources, isRestart);
        settings.Node.ForcesNewCluster = sources.Find(EtcdOthers.NewCluster.Name) is { } forced
            && EtcdOthers.NewCluster.Asks(forced.Text);
        if (settings.RootPassword is null && BoolText.Parse(_environment("ALLOW_NONE_AUTHENTICATION") ?? "") == false)
        {
            draft.Warnings.Add("Ignoring ALLOW_NONE_AUTHENTICATION. To enable authentication, set ETCD_ROOT_PASSWORD.");
        }

        var variables = new Variables(
            VariableNames, _environment, [.. FileKeys.Union(SettingTable.All.SelectMany(setting => setting.Names))]);
        faults = [.. draft.Faults, .. file?.Faults ?? [], .. raw.Values.Errors, .. foreign.Faults, .. variables.Faults];
        return settings with
        {
            Notes = [.. settings.Notes, .. variables.Notes],
            Warnings =
            [
                .. draft.Warnings, .. file?.Warnings ?? [], .. FindConflicts(new(inFile), forEtcd), .. foreign.Warnings,
                .. variables.Warnings,
            ],
            Unused = [.. foreign.Unused, .. variables.Unused],
        };
    }

    private static string EtcdDirectoryOf(SettingSources sources) =>
        sources.Find("data-dir") is { Text.Length: > 0 } path
            ? path.Text
            : $"{sources.Find("name")?.Text ?? "default"}.etcd";

    private IEnumerable<string> FindConflicts(SettingSources file, SettingSources others) => SettingTable.All
        .Select(setting => (file.Find(setting.Names), others.Find(setting.Names)) is ({ } key, { } other)
            && key.Text != other.Text
                ? PrefersFile
                    ? $"{key.Source} overrides {other.Source}, as in etcd."
                    : $"{other.Source} overrides {key.Source}. etcd would use the file's value."
                : null)
        .OfType<string>().Distinct();

    private SettingValues Parse(EtcdValues given)
    {
        var node = new EmbeddedNodeOptions
        {
            ListenClientUrls = [SettingTable.DefaultClientUrl],
            ListenPeerUrls = [SettingTable.DefaultPeerUrl],
        };
        var values = new SettingValues(node) { ExpandPath = path => HomePath.Expand(path, _environment) };
        values.Read(given.Find);
        return values;
    }

    private ConfigFile? ReadConfigFile(SettingDraft draft)
    {
        SettingLayer[] layers = [draft.Given, .. _variables];
        return new SettingSources(layers).Find(SettingTable.ConfigFileFlag) is { Text.Length: > 0 } path
            ? ConfigFile.Read(HomePath.Expand(path.Text, _environment), FileKeys)
            : null;
    }

    // Returns the flag style that is in use besides etcd's: raftdb's, Permazen's or balsa's. Returns null if there is
    // none, or if two styles conflict.
    private Spelling? Pick(GivenFlags given, SettingDraft draft)
    {
        var (raftdb, permazen) = (_raftdb.FirstUsed(given), _permazen.FirstUsed(given));
        if (raftdb is not null && permazen is not null)
        {
            draft.Fault(
                $"{raftdb} ({_raftdb.Owner}) and {permazen} ({_permazen.Owner}) belong to different flag styles: "
                + "use only one style");
            return null;
        }

        return raftdb is not null ? _raftdb
            : permazen is not null ? _permazen
            : _balsa.FirstUsed(given) is not null && !IsIdentitySetElsewhere(given) ? _balsa
            : null;
    }

    private bool IsIdentitySetElsewhere(GivenFlags given) =>
        given.FirstOf(AllFlags.Where(flag => IdentitySettings.Contains(flag.Name))) is not null
        || IdentitySettings.Any(name => _variables.Any(layer => layer(name) is not null));
}
