using Microsoft.Extensions.Logging;
using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>The only place that turns a group's events into log messages and metrics.</summary>
internal sealed class GroupLogger(ILogger logger, NodeMetrics metrics, IReadOnlyList<MemberInfo> members)
{
    private readonly Dictionary<NodeId, string> _handshakeNames = [];
    private Term _lastPreVoteTerm;
    private string? _lastLeader;
    private LogIndex _reportedConfig;
    private string _reportedMembers = "";
    private Roster _reportedRoster = Roster.Empty;
    private bool _isTransferring;
    private string _rejectedSnapshot = "";

    /// <summary>The members, for looking up names.</summary>
    public IReadOnlyList<MemberInfo> Members { get; set; } = members;

    /// <summary>Records the configuration at startup, so that only later changes are logged.</summary>
    public void Begin(ConfigEntry entry) => RememberLogged(entry, Describe(entry.Config), Roster.Of(entry.Config));

    /// <summary>Remembers the name from a peer's handshake, which may not be in the configuration yet.</summary>
    public void RememberName(NodeId id, string name) => _handshakeNames[id] = name;

    /// <summary>Forgets the name that a peer sent in its handshake. Called when the peer disconnects.</summary>
    public void ForgetName(NodeId id) => _handshakeNames.Remove(id);

    /// <summary>Logs that the leader is correcting revision timestamps that are this far in the future.</summary>
    public void CorrectingStamps(long seconds) => logger.CorrectingStamps(seconds);

    /// <summary>
    /// Logs an event of the Raft core. Returns true if the status must be published at once, because the event may have
    /// changed the leader, role, term, configuration or transfer target.
    /// </summary>
    public bool Log(RaftFact fact)
    {
        switch (fact)
        {
            case RaftFact.ElectionWon won:
                metrics.LeaderChanged();
                _lastLeader = null;
                logger.BecameLeader(won.Term);
                return true;
            case RaftFact.LeaderFollowed followed:
                metrics.LeaderChanged();
                _lastLeader = NameOf(followed.Leader);
                logger.BecameFollower(_lastLeader, followed.Term);
                return true;
            case RaftFact.SteppedDown { From: RaftRole.Leader } down when _isTransferring:
                _isTransferring = false;
                logger.HandedOver(down.Term);
                return true;
            case RaftFact.SteppedDown { From: RaftRole.Leader } down:
                logger.SteppedDown("leader", down.Term, CoreText.Of(down.Because, FindName));
                return true;
            case RaftFact.PreVoteStarted started when started.Asked != _lastPreVoteTerm:
                // Log a pre-vote only once per term, because a member without a quorum repeats it forever. Automatic
                // pre-votes are not logged at all until this member has seen its first leader.
                _lastPreVoteTerm = started.Asked;
                if (_lastLeader is not null || started.Because == ElectionCause.Asked)
                {
                    logger.AsksToBeElected(Explain(started.Because), started.Asked);
                }

                return true;
            case RaftFact.TermChanged:
                LogAtDebugLevel(fact);
                return true;
            case RaftFact.ConfigInForce:
                LogAtDebugLevel(fact);
                return true;
            case RaftFact.TransferStarted transfer:
                _isTransferring = true;
                logger.HandsOver(NameOf(transfer.To));
                return true;
            case RaftFact.TransferAbandoned transfer:
                _isTransferring = false;
                logger.KeepsLeadership(NameOf(transfer.To), CoreText.Of(transfer.Because, FindName));
                return true;
            case RaftFact.LogTruncated cut:
                logger.Truncated(CoreText.OfEntries(cut.From, cut.To));
                return false;
            case RaftFact.GaveWay hangs:
                // This leader's disk is stalled, so it has asked another voter to take over.
                logger.GaveWay(NameOf(hangs.To));
                return false;
            case RaftFact.MessageRejected wrong:
                logger.Rejected(NameOf(wrong.From), wrong.Kind, CoreText.Of(wrong.Because, FindName));
                return false;
            default:
                LogAtDebugLevel(fact);
                return false;
        }
    }

    /// <summary>
    /// Logs a committed configuration. Skips joint configurations, which are transient, and those that only record
    /// directory ids.
    /// </summary>
    public void Committed(ConfigEntry entry)
    {
        if (entry.Config.IsJoint || entry.Index < _reportedConfig)
        {
            return;
        }

        var members = Describe(entry.Config);
        if (members != _reportedMembers)
        {
            logger.ConfigInForce(entry.Index, members);
        }

        var roster = Roster.Of(entry.Config);
        foreach (var member in roster.Members)
        {
            if (_reportedRoster.Find(member.Id) is { } before && !before.PeerUrls.SequenceEqual(member.PeerUrls))
            {
                logger.HasMoved(member.Name, string.Join(", ", member.PeerUrls), entry.Index);
            }
        }

        RememberLogged(entry, members, roster);
    }

    /// <summary>Records the metrics of an applied batch. A slow batch is logged with its size and queue time.</summary>
    public void Applied(List<ReadOnlyMemory<byte>> records, in ApplyTimes times, TimeSpan slow)
    {
        metrics.Applied(records.Count, times);
        var took = metrics.Between(times.Began, times.Ended);
        if (took > slow)
        {
            metrics.AppliedSlowly();
            logger.SlowApply(
                times.Entries.First, times.Entries.Last, records.Sum(static record => (long)record.Length),
                (long)took.TotalMilliseconds, (long)metrics.Between(times.Committed, times.Began).TotalMilliseconds);
        }
    }

    public void SnapshotTaken(SnapshotMetadata snapshot, long bytes) =>
        logger.SnapshotTaken(snapshot.Last.Index, bytes);

    public void SnapshotReceived(SnapshotMetadata snapshot, long bytes) =>
        logger.SnapshotReceived(snapshot.Last.Index, bytes);

    /// <summary>
    /// Logs once that a leader's snapshot is damaged or has content that this build does not support.
    /// </summary>
    public void SnapshotRejected(SnapshotMetadata snapshot, StateFormatException why)
    {
        if (_rejectedSnapshot != why.Message)
        {
            _rejectedSnapshot = why.Message;
            logger.SnapshotRefused(snapshot.Last.Index, why.Message);
        }
    }

    /// <summary>Logs that apply has been blocked for some time, because an entry needs a damaged value.</summary>
    public void ApplyWaits(LogIndex index, DamageException damage) =>
        logger.ApplyWaitsForValue(index, damage.Path, damage.What);

    public void SnapshotHadNoSpace(DiskFullException full) => logger.SnapshotHadNoRoom(full.Message);

    /// <summary>Logs that this node is about to join another cluster.</summary>
    public void Joins(Invitation invitation) => logger.Joins(invitation, invitation.From);

    /// <summary>
    /// Logs how long a peer took to respond after it was added or changed its address. The peer is logged as slow if
    /// that exceeds the heartbeat interval, because it may never keep up with the leader.
    /// </summary>
    public void Reached(PeerHello found, uint milliseconds, TimeSpan heartbeat)
    {
        if (milliseconds > heartbeat.TotalMilliseconds)
        {
            logger.ReachedSlowly(found.Name, milliseconds, (long)heartbeat.TotalMilliseconds);
        }
        else
        {
            logger.Reached(found.Name, milliseconds);
        }
    }

    /// <summary>Logs why a member that was registered in advance cannot join, now that it is running.</summary>
    public void CannotTakeIn(IReadOnlyList<string> urls, string why) =>
        logger.CannotTakeIn(string.Join(',', urls), why);

    /// <summary>Logs that the cluster has a TLS URL for this member, although it advertises a plaintext one.</summary>
    public void RecordedWithTls(IReadOnlyList<string> recorded, IReadOnlyList<string> advertised) =>
        logger.RecordedWithTls(string.Join(',', recorded), string.Join(',', advertised));

    /// <summary>Logs that the cluster rejected this member's new address.</summary>
    public void CannotMove(string why) => logger.CannotMove(why);

    /// <summary>Logs a peer's report that this member was removed.</summary>
    public void WasRemoved(string name, UInt128 cluster, MemberOptions options) =>
        logger.WasRemoved(name, TypedCommand.ForCluster(TypedCommand.StepsToComeBack(name, options), cluster));

    /// <summary>Logs a peer's report that this member has lost entries that it had acknowledged.</summary>
    public void WentBack(string name, NodeId id, MemberOptions options) =>
        logger.WentBack(name, TypedCommand.StepsToBeReplaced($"{id}", options));

    /// <summary>Logs the alarms that were raised or disarmed.</summary>
    public void AlarmsChanged(IReadOnlyList<Alarm> before, IReadOnlyList<Alarm> now)
    {
        now.Except(before).Select(Describe).ToList().ForEach(logger.AlarmRaised);
        before.Except(now).Select(Describe).ToList().ForEach(logger.AlarmDisarmed);
    }

    private string Describe(Alarm alarm) => alarm.Kind.ToString().ToUpperInvariant()
        + (alarm.MemberId == 0 ? "" : $" for member \"{NameOf(new NodeId(alarm.MemberId))}\"");

    private string Explain(ElectionCause cause) => cause switch
    {
        ElectionCause.LeaderGone => $"Leader \"{_lastLeader}\" is down (connection refused)",
        ElectionCause.Asked => "An election was requested",
        _ => $"No heartbeat from leader \"{_lastLeader}\" within the election timeout",
    };

    private void RememberLogged(ConfigEntry entry, string members, Roster roster)
    {
        _reportedConfig = entry.Index;
        _reportedMembers = members;
        _reportedRoster = roster;
    }

    private static string Describe(ClusterConfig config) => string.Join(", ", Roster.Of(config).Members
        .OrderBy(static member => member.Name, StringComparer.Ordinal)
        .Select(member =>
            $"{(member.Name.Length > 0 ? $"\"{member.Name}\"" : member.PeerUrls[0])} ({RoleOf(member, config)})"));

    private static string RoleOf(MemberInfo member, ClusterConfig config) =>
        member.IsAnnounced ? "announced" : config.IsLearner(member.Id) ? "learner" : "voter";

    private void LogAtDebugLevel(RaftFact fact)
    {
        // Format the text only if it will be logged, because every batch produces such an event.
        if (logger.IsEnabled(LogLevel.Debug))
        {
            logger.Fact(fact.ToString());
        }
    }

    public string NameOf(NodeId id) => FindName(id) ?? id.ToString();

    private string? FindName(NodeId id)
    {
        foreach (var member in Members)
        {
            if (member.Id == id)
            {
                return member.Name;
            }
        }

        return _handshakeNames.GetValueOrDefault(id);
    }
}
