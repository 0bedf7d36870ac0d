using System.Net;
using Microsoft.Extensions.Logging;
using Quorate.Cli.Common;
using Quorate.Node;
using Quorate.Server;

namespace Quorate.Cli.Serve.Settings;

/// <summary>How log lines look.</summary>
internal enum LogFormat
{
    /// <summary>A line for people.</summary>
    Simple,

    /// <summary>A JSON object a line.</summary>
    Json,
}

/// <summary>Everything <c>quorate serve</c> was told, checked; the names are those of etcd's flags.</summary>
internal sealed record ServeSettings
{
    public required string Name { get; init; }

    /// <summary>Nobody said the name: a directory that has another one keeps it.</summary>
    public required bool NameIsAssumed { get; init; }

    public required string DataDirectory { get; init; }

    public required bool InMemory { get; init; }

    public required IReadOnlyList<string> ListenClientUrls { get; init; }

    public required IReadOnlyList<string> AdvertiseClientUrls { get; init; }

    public required IReadOnlyList<string> ListenPeerUrls { get; init; }

    public required IReadOnlyList<string> AdvertisePeerUrls { get; init; }

    /// <summary>Nobody said where members reach this node: it is reached under the name of its machine.</summary>
    public required bool PeerHostIsAssumed { get; init; }

    /// <summary>Clients are served on loopback, at a port that is kept in the data directory.</summary>
    public required bool KeepsClientPort { get; init; }

    public required IReadOnlyList<StartLine> InitialCluster { get; init; }

    public required string InitialClusterToken { get; init; }

    /// <summary>A new node waits until a cluster takes it.</summary>
    public required bool StartsUnconfigured { get; init; }

    /// <summary>Whom the node asks to take it in.</summary>
    public required IReadOnlyList<string> JoinTargets { get; init; }

    /// <summary>The user that it asks as; null for none.</summary>
    public NetworkCredential? JoinCredentials { get; init; }

    public required Compat Compat { get; init; }

    public required TimeSpan HeartbeatInterval { get; init; }

    public required TimeSpan ElectionTimeout { get; init; }

    /// <summary>Null for twice the shortest.</summary>
    public required TimeSpan? ElectionTimeoutMax { get; init; }

    /// <summary>
    /// How long a request may take that names no time limit; null for what the server takes by itself.
    /// </summary>
    public required TimeSpan? RequestTimeout { get; init; }

    public required long SnapshotCount { get; init; }

    /// <summary>The size of the store from which on puts are refused; null for any size.</summary>
    public required long? QuotaBytes { get; init; }

    /// <summary>No quota was given, so the member derives one from its disk or memory.</summary>
    public bool HasDefaultQuota { get; init; }

    /// <summary>What is to stay free on the disk.</summary>
    public required long DiskReserveBytes { get; init; }

    public required long ValueCacheBytes { get; init; }

    public required long SnapshotSendBytesPerSecond { get; init; }

    /// <summary>How much history stays before it is compacted by itself.</summary>
    public required HistoryKept History { get; init; }

    /// <summary>What clients may ask for.</summary>
    public ClientLimits Limits { get; init; } = new();

    /// <summary>Client connections open at one time.</summary>
    public int ConnectionsMax { get; init; } = new ServerOptions().ConnectionsMax;

    /// <summary>The JSON gateway, and the rules for browsers.</summary>
    public required WebAccess Web { get; init; }

    public required Monitoring Monitoring { get; init; }

    public TlsOptions ClientTls { get; init; } = new();

    public TlsOptions PeerTls { get; init; } = new();

    public AuthOptions Auth { get; init; } = new();

    public BackupOptions Backup { get; init; } = new();

    /// <summary>Where DNS names the members of the first start; null where it does not.</summary>
    public required SrvDomain? Discovery { get; init; }

    public required bool BootstrapQuorum { get; init; }

    public required bool InsecureAdmin { get; init; }

    /// <summary>Any host may send <c>POST /join</c>, <c>/setup</c> and <c>/shutdown</c>.</summary>
    public required bool AllowsRemoteSetup { get; init; }

    public required LogLevel LogLevel { get; init; }

    public required LogFormat LogFormat { get; init; }

    /// <summary>What the operator should know about the start line, a sentence each.</summary>
    public required IReadOnlyList<string> Notes { get; init; }

    /// <summary>Where settings of etcd's stand that have no effect here.</summary>
    public IReadOnlyList<string> Unused { get; init; } = [];
}
