using System.Text.Json.Serialization;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Server.Services;
using MemberAddress = Quorate.Client.Admin.MemberAddress;

namespace Quorate.Server.Api.Http;

/// <summary>The body of <c>GET /status</c>. Each public property is one field.</summary>
internal sealed class StatusJson
{
    // Round trips per election timeout. An election takes two, and the first commit a third.
    private const int RoundTripsMin = 5, RoundTripsAdvised = 10;

    private readonly MemberStatus _status;
    private readonly RaftStatus _raft;
    private readonly MemberFigures? _figures;
    private readonly ServiceLayer _services;
    private readonly MemberOptions _settings;
    private readonly SecurityStatus? _security;

    // If the constructor were public, the JSON generator would also generate code for the types of its parameters.
    internal StatusJson(
        MemberStatus status, ServiceLayer services, MemberOptions settings, SecurityStatus? security, bool isAdminOpen)
    {
        (_status, _raft, _figures) = (status, status.Raft, services.Cluster.FindFigures());
        (_services, _settings, _security, InsecureAdmin) = (services, settings, security, isAdminOpen);
    }

    public MemberAddress Me => new(_status.Name, LeaderInfo.PeerAddressOf(_status, _raft.Self));

    // This API imitates other stores, whose clients expect both fields even if there is no leader.
    public MemberAddress Leader => LeaderInfo.Of(_status) is { } one ? new(one.Name, one.PeerAddress) : new("", "");
    public IEnumerable<FollowerJson> Followers =>
        _status.Members.Select(member => member.Id).Except([_raft.Self, _raft.Leader]).Select(DescribeFollower);
    public IEnumerable<string> Connected => _status.Connected.Select(NameOf);

    public string Role => _raft.Role == RaftRole.PreCandidate ? "pre-candidate" : $"{_raft.Role}".ToLowerInvariant();
    public ulong Term => _raft.HardState.Term.Value;
    public ulong Commit => _raft.Commit.Value;
    public ulong Applied => _raft.Applied.Value;
    public ulong First => _raft.First.Value;
    public ulong Last => _raft.Last.Index.Value;
    public ulong Persisted => _raft.Persisted.Value;
    public long Revision => _status.Revision.Value;
    public string Hash => $"{_status.State.Hash:x16}";
    public ulong HashIndex => _status.State.At.Index;
    public ulong HashTerm => _status.State.At.Term;

    public long CompactRevision => _status.CompactRevision.Value;
    public long StateBytes => _status.StateBytes;
    public long FreeableBytes => _status.FreeableBytes;
    public long? QuotaBytes => _status.QuotaBytes;
    public long? StoreMemoryBytes => _status.Memory?.UsedBytes;
    public long? StoreMemoryLimitBytes => _status.Memory?.AlarmBytes;
    public long? DiskSizeBytes => _status.Disk?.SizeBytes;
    public long? DiskHeadroomBytes => _status.Disk?.HeadroomBytes;
    public long? HistoryMs => (long?)_status.History.Period?.TotalMilliseconds;
    public long? HistoryRevisions => _status.History.Revisions is var kept and > 0 ? kept : null;
    public IEnumerable<string> Alarms => _status.Alarms.Select(alarm => AlarmsEndpoint.NameOf(alarm.Kind));
    public TransactionsJson Transactions => DescribeTransactions(_services.Transactions.Conflicts.Report());

    public long TermMs => (long)(_raft.TicksInTerm * _settings.TickInterval.TotalMilliseconds);
    public string? VotedFor => _raft.HardState.Vote == NodeId.None ? null : NameOf(_raft.HardState.Vote);
    public long? ElectionTimerMs => (long?)(_raft.TicksToElection * _settings.TickInterval.TotalMilliseconds);
    public int VotesGranted => _raft.VotesGranted;
    public int VotesRequired => _raft.Config.Voters.IsEmpty ? 0 : (_raft.Config.Voters.Length / 2) + 1;

    public string NodeState => NodeStateText.Of(_status.NodeState);
    public bool Changing => _raft.IsChanging;
    public string? TransferTo => _raft.TransferTarget == NodeId.None ? null : NameOf(_raft.TransferTarget);
    public int Pid { get; } = Environment.ProcessId;
    public string Version { get; } = ProductVersion.Text;
    public string ClusterId => $"{_status.ClusterId:x32}";
    public string MemberId => $"{_raft.Self.Value:x16}";
    public string DirectoryId => $"{_status.DirectoryId:x32}";
    public long Syncs => _status.Syncs;
    public long Unapplied => _status.UnappliedBytes;
    public long? LeaderContactMs => _status.MsSinceLeader;
    public string? Directory => _status.InMemory ? null : _settings.DataDirectory;
    public long HeartbeatMs => (long)_settings.HeartbeatInterval.TotalMilliseconds;
    public long ElectionMs => (long)_settings.ElectionTimeout.TotalMilliseconds;
    public long ElectionMaxMs =>
        (long)(_settings.ElectionTimeoutMax ?? 2 * _settings.ElectionTimeout).TotalMilliseconds;
    public long RequestTimeoutMs => (long)_services.UsualTimeout.TotalMilliseconds;
    public bool NoSpace => _status.NoSpace;
    public bool DiskStalled => _services.Cluster.IsDiskStalled;
    public IEnumerable<StalledJson> Stalled => _status.Stalls.Members.Select(
        one => new StalledJson(NameOf(one.Id), $"{one.Cause}".ToLowerInvariant(), one.Description));
    public bool FilesMissing => _status.MissingPath is not null;
    public string? WalGap => _status.WalGap is { } warning ? $"{warning}." : null;
    public bool IdentityConflict => _status.Conflict is not null;
    public bool Corrupt => _status.IsCorrupt;
    public bool InsecureAdmin { get; }
    public bool InMemory => _status.InMemory;

    public RecoveryJson? Recovered => _status.Recovered is not { } note ? null : new(
        note.At, $"{note.From.Cluster:x32}", $"{note.From.Member.Value:x16}", note.Last.Index.Value,
        note.Last.Term.Value, note.KnownCommitted.Value, note.Doubts, note.Program);
    public DamageReport? Damaged => _status.Damage;
    public string? Trouble => _services.Cluster.OutageOf(_status)?.Message;
    public bool AuditFailing => _services.Audit?.Error is not null;
    public bool PutsStalled => _services.Puts.IsStalled;
    public IEnumerable<string> WaitingFor => _status.WaitingFor;
    public BackupStatusJson? Backup => _services.Backups is { } backups ? BackupStatusJson.Of(backups) : null;
    public IEnumerable<CertificateJson> Certificates => (_security?.Tls.Expiries ?? [])
        .Select(one => new CertificateJson(one.Flag.TrimStart('-'), one.Subject, TlsText.Date(one.NotAfter)));

    public int LeaderPriority => _settings.LeaderPriority;
    public IEnumerable<PeerJson> Peers => ConnectedPeers().Select(peer => new PeerJson(
        NameOf(peer.Peer), _figures!.LeaderPriorities.FirstOrDefault(one => one.Member == peer.Peer).Priority,
        peer.RecentRoundTrip is { } roundTrip ? Math.Round(roundTrip.TotalMilliseconds, 2) : null));

    // A node without members has not learned its cluster's level.
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public LevelJson? FeatureLevel => _figures?.Upgrade is not { } upgrade || _status.Members.Count == 0 ? null : new(
        upgrade.Level, upgrade.Supported, upgrade.State, upgrade.HeldBy.Select(NameOf).Order(StringComparer.Ordinal));

    public IEnumerable<string> Warnings => Explanations.Select(static warning => warning.Text);

    /// <summary>The <see cref="Warnings"/> with their kinds. They have details that only this member knows.</summary>
    internal IEnumerable<ClusterProblem> Explanations
    {
        get
        {
            (ProblemKind Kind, string? Text)[] all =
            [
                (ProblemKind.MemoryLow, MemoryWarning()),
                (ProblemKind.PutsStalled, PutsStalled ? WriteThrottle.StallWarning : null),
                (ProblemKind.ElectionTimeoutShort, RoundTripWarning()),
                (ProblemKind.BackupFailing, BackupStatusJson.WarningOf(_services.Backups)),
                (ProblemKind.BackupKeyExposed, _services.Backups?.KeyExposure),
                (ProblemKind.BackupsShared, _services.Backups?.OtherCluster),
                (ProblemKind.AuditFailing, AuditWarning()),
                (ProblemKind.WalGap, WalGap),
                (ProblemKind.Insecure, _security?.Exposure),
                .. (_security?.Tls.ExpiryWarnings ?? []).Select(static text => (ProblemKind.CertificateExpiring, text)),
                (ProblemKind.Insecure, _security?.SharedCa),
            ];
            return from one in all
                   where one.Text is not null
                   select new ClusterProblem(one.Kind, one.Text, _status.Name);
        }
    }

    private string NameOf(NodeId id) => LeaderInfo.NameOf(_status, id);

    private IEnumerable<PeerFigures> ConnectedPeers() =>
        _figures?.Peers.Where(one => _status.Connected.Contains(one.Peer) && _status.Find(one.Peer) is not null) ?? [];

    private FollowerJson DescribeFollower(NodeId id) =>
        new(NameOf(id), LeaderInfo.PeerAddressOf(_status, id), _status.Away.FirstOrDefault(a => a.Id == id).TlsError)
        {
            Progress = _raft.Followers.Where(one => one.Id == id).Select(follower => new Dictionary<string, object?>
            {
                ["match"] = follower.Match.Value,
                ["next"] = follower.Next.Value,
                ["state"] = $"{follower.State}".ToLowerInvariant(),
                ["lastContactMs"] = MemberJson.LastContactMs(follower, _settings.TickInterval),
                ["lag"] = _raft.Last.Index - follower.Match,
            }).FirstOrDefault(),
        };

    private TransactionsJson DescribeTransactions(ConflictReport report) => new(
        report.Commits, report.Conflicts, _status.Claims.Claims.Count(claim => claim.Terms.IsPin),
        _status.Claims.Claims.Count(claim => !claim.Terms.IsPin),
        _services.Transactions.LastLinearizable?.UtcDateTime.ToString("O"));

    private string? MemoryWarning() => _status.Memory is not { IsHigh: true } memory ? null
        : $"The store uses {memory.UsedBytes >> 20} MiB of memory, and puts are rejected at {memory.AlarmBytes >> 20} "
            + $"MiB to stay within the memory limit of {memory.LimitBytes >> 20} MiB: "
            + $"{TypedCommand.ForCluster(TypedCommand.StepsToFreeMemory, _status.ClusterId)}.";

    private string? AuditWarning() =>
        _services.Audit?.Error is { } error ? $"The audit log is losing events: {error.TrimEnd('.')}." : null;

    private string? RoundTripWarning() =>
        ConnectedPeers().MaxBy(peer => peer.RecentRoundTrip) is { RecentRoundTrip: { } roundTrip } farthest
        && RoundTripsMin * roundTrip > _settings.ElectionTimeout
            ? $"The election timeout of {_settings.ElectionTimeout.TotalMilliseconds:F0} ms is too short for the round "
                + $"trip of {roundTrip.TotalMilliseconds:F0} ms to \"{NameOf(farthest.Peer)}\". Set --election-timeout "
                + $"{100 * Math.Ceiling(RoundTripsAdvised * roundTrip.TotalMilliseconds / 100):F0} on every member, "
                + "restarting one at a time."
            : null;

    public sealed record FollowerJson(
        string Id, string? Address,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? TlsError)
    {
        /// <inheritdoc cref="MemberJson.Progress"/>
        [JsonExtensionData]
        public Dictionary<string, object?>? Progress { get; set; }
    }

    public sealed record TransactionsJson(
        long Commits, long Conflicts, int Pins, int Reservations, string? LastLinearizable);

    public sealed record RecoveryJson(
        DateTimeOffset At, string FromClusterId, string FromMemberId, ulong LastIndex, ulong LastTerm,
        ulong KnownCommitted, IEnumerable<string> Doubts, string Program);

    public sealed record CertificateJson(string Flag, string Subject, string NotAfter);

    public sealed record StalledJson(string Id, string Cause, string Description);

    public sealed record PeerJson(
        string Id, int LeaderPriority,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] double? RoundTripMs);

    public sealed record LevelJson(uint Current, uint Supported, string State, IEnumerable<string> HeldBy);
}
