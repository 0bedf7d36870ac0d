using Quorate.Server;

namespace Quorate.Cli.Serve.Settings;

/// <summary>
/// The settings from a command line, translated from its flag style (such as etcd's) to Quorate's setting names.
/// Missing settings come from the environment, then the config file, and finally <see cref="Defaults"/>.
/// </summary>
internal sealed class SettingDraft
{
    private readonly Dictionary<string, RawSetting> _given = [];
    private readonly Dictionary<string, RawSetting> _defaults = [];
    private readonly List<string> _faults = [];
    private readonly List<string> _notes = [];
    private readonly List<(string Setting, string Words)> _needs = [];

    /// <summary>The errors in the command line.</summary>
    public IReadOnlyList<string> Faults => _faults;

    /// <summary>Informational messages for the operator.</summary>
    public IReadOnlyList<string> Notes => _notes;

    /// <summary>Messages about settings that are ignored or changed.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>The required settings, each with the error to report if it is missing.</summary>
    public IReadOnlyList<(string Setting, string Words)> Needs => _needs;

    /// <summary>Whether a new node waits to be added to a cluster, unless <c>--bootstrap</c> is given.</summary>
    public bool StartsUnconfigured { get; set; }

    /// <summary>
    /// Whether any host may join, set up and shut down the cluster, unless <c>--restrict-admin</c> is given.
    /// </summary>
    public bool AllowsRemoteSetup { get; set; }

    /// <summary>Whether the node's name defaults to its peer address.</summary>
    public bool IsNamedByAddress { get; set; }

    /// <summary>Whether a node with a wildcard listener advertises the machine's host name.</summary>
    public bool GuessesHost { get; set; }

    /// <summary>
    /// Whether the node listens for clients on loopback, and saves the port number in its data directory for reuse.
    /// </summary>
    public bool KeepsClientPort { get; set; }

    /// <summary>The default request timeout; null for the server's default.</summary>
    public TimeSpan? RequestTimeout { get; set; }

    /// <summary>The settings from the command line.</summary>
    public SettingLayer Given => name => _given.TryGetValue(name, out var raw) ? raw : null;

    /// <summary>The default settings of the command line's flag style, such as etcd's.</summary>
    public SettingLayer Defaults => name => _defaults.TryGetValue(name, out var raw) ? raw : null;

    /// <summary>Records a setting, and reports an error if another flag has already set it.</summary>
    public void Set(string setting, RawSetting? given)
    {
        if (given is not { } raw)
        {
            return;
        }

        if (!_given.TryAdd(setting, raw))
        {
            Fault($"{_given[setting].Source} and {raw.Source} are the same setting: use only one");
        }
    }

    /// <summary>Records a URL setting that was given as <c>host:port</c>.</summary>
    public void SetAddress(string setting, RawSetting? given)
    {
        if (given is not { } raw)
        {
            return;
        }

        if (HostPort.Parse(raw.Text, portWhereNone: null, out var address) is { } fault)
        {
            Fault($"{raw.Source} {fault}");
            return;
        }

        Set(setting, new RawSetting(address.Url, raw.Source));
    }

    /// <summary>
    /// Records a setting's default value. <paramref name="flag"/> is the flag that the user would pass to override it.
    /// </summary>
    public void Default(string setting, string text, string flag) =>
        _defaults[setting] = new RawSetting(text, flag) { IsDefault = true };

    /// <summary>Marks a setting as required.</summary>
    public void Need(string setting, string words) => _needs.Add((setting, words));

    /// <summary>Records an error.</summary>
    public void Fault(string words) => _faults.Add(words);

    /// <summary>Records an informational message.</summary>
    public void Note(string words) => _notes.Add(words);
}
