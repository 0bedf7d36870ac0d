using Microsoft.Extensions.Logging;
using Quorate.Cli.Network;
using Quorate.Node;
using Quorate.Server;

namespace Quorate.Cli.Serve.Settings;

/// <summary>The format of log lines.</summary>
internal enum LogFormat
{
    /// <summary>Plain text.</summary>
    Simple,

    /// <summary>One JSON object per line.</summary>
    Json,
}

/// <summary>Configures the export of traces.</summary>
/// <param name="Collector">The OTLP/gRPC endpoint.</param>
/// <param name="Service">The service name, which all members share.</param>
/// <param name="Instance">The instance id; null for the member name.</param>
/// <param name="Share">The fraction of requests to sample if the client has not decided.</param>
internal sealed record TraceSettings(Uri Collector, string Service, string? Instance, double Share);

/// <summary>The validated settings of <c>quorate serve</c>: the node's options and those of the process.</summary>
internal sealed record ServeSettings
{
    /// <summary>The node's options. Its name, data directory and URLs are always set.</summary>
    public required EmbeddedNodeOptions Node { get; init; }

    public string Name => Node.MemberName;

    public string DataDirectory => Node.DataPath;

    public bool HasDefaultQuota => Node.HasDefaultQuota;

    internal string? RootPassword => Node.RootPassword;

    public bool AllowsRemoteSetup => Node.AllowsRemoteSetup;

    /// <summary>Whether clients are served on a loopback port that is saved in the data directory.</summary>
    public required bool KeepsClientPort { get; init; }

    /// <summary>The domain whose SRV records list the initial members; null for none.</summary>
    public required SrvDomain? Discovery { get; init; }

    /// <summary>Null if tracing is disabled.</summary>
    public required TraceSettings? Traces { get; init; }

    public required LogLevel LogLevel { get; init; }

    public required LogFormat LogFormat { get; init; }

    public required bool LogsToStdout { get; init; }

    /// <summary>Whether systemd is notified only once there is a quorum; null to go by the program's name.</summary>
    public bool? NotifiesOnQuorum { get; init; }

    /// <summary>Informational messages about the settings, for the log.</summary>
    public required IReadOnlyList<string> Notes { get; init; }

    /// <summary>Where etcd would keep its data with these settings; null in another system's flag style.</summary>
    public string? EtcdDataDirectory { get; init; }

    public bool HasDefaultDataDirectory { get; init; }

    /// <summary>Warnings about settings that are ignored or changed.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>
    /// The names of the etcd settings that were given but are ignored, except those in <c>Warnings</c>.
    /// </summary>
    public IReadOnlyList<string> Unused { get; init; } = [];

    public ServerOptions ToServerOptions() => Node.ToServerOptions(root: null);

    public MemberOptions ToMemberOptions() => Node.ToMemberOptions(root: null);
}
