namespace Quorate.Server;

/// <summary>
/// The result of reading the <see cref="SettingTable"/>: the node's options, the settings that the caller interprets
/// itself, and all errors.
/// </summary>
internal sealed class SettingValues(EmbeddedNodeOptions node)
{
    private readonly List<string> _errors = [];

    public EmbeddedNodeOptions Node => node;

    /// <summary>Expands a leading <c>~</c>, for sources that support it.</summary>
    public Func<string, string> ExpandPath { get; init; } = static path => path;

    public IReadOnlyList<string> Errors => _errors;

    /// <summary>Messages about values that are valid but probably not what was meant.</summary>
    public List<string> Notes { get; } = [];

    public IReadOnlyList<string> ListenClientHttpUrls { get; set; } = [];

    public string ClusterState { get; set; } = "new";

    public string? Bootstrap { get; set; }

    public string? DiscoverySrv { get; set; }

    public string? DiscoverySrvName { get; set; }

    public string? JoinUser { get; set; }

    public string? JoinPassword { get; set; }

    public string? JoinPasswordFile { get; set; }

    public string? RootPasswordFile { get; set; }

    public string? ClientUser { get; set; }

    public string? ClientPassword { get; set; }

    public string CompactionMode { get; set; } = "periodic";

    public string? BackupKeyFile { get; set; }

    public string? S3KmsKeyId { get; set; }

    public string S3Addressing { get; set; } = "auto";

    public bool RestrictsAdmin { get; set; }

    public string LogLevel { get; set; } = "info";

    public string LogFormat { get; set; } = "simple";

    public bool LogsToStdout { get; set; }

    public string NotifyReady { get; set; } = "auto";

    public bool IsDebug { get; set; }

    public bool IsTracing { get; set; }

    public string TraceCollector { get; set; } = "localhost:4317";

    public string TraceService { get; set; } = "etcd";

    public string? TraceInstance { get; set; }

    public int TracesPerMillion { get; set; }

    /// <summary>Applies each setting for which a source has a value, in the order of the table.</summary>
    public void Read(Func<Setting, RawSetting?> find)
    {
        foreach (var setting in SettingTable.All)
        {
            if (find(setting) is { } raw)
            {
                setting.Apply(new SettingInput(raw, this));
            }
        }
    }

    public void AddError(string error)
    {
        // Skip duplicate errors, which occur because some TLS flags are read twice: for clients and for peers.
        if (!_errors.Contains(error))
        {
            _errors.Add(error);
        }
    }
}
