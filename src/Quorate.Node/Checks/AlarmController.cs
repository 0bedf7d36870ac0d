using Microsoft.Extensions.Logging;
using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Raises and disarms alarms on the leader, based on the members' health reports. Owned by the node loop.
/// </summary>
internal sealed class AlarmController(ILogger logger) : IProposalWaiter
{
    // How many health check rounds to wait before raising CORRUPT when the members' hashes differ and none has a
    // majority. The wait gives a restarting member time to return and break the tie.
    private const int DeadlockRoundsMax = 20;
    private (long KeptBytes, long LiveBytes) _size;

    // The store's size without the history that an early compaction can free.
    private long _neededBytes;
    private bool _hasGrownByPuts;
    private int _deadlockRounds;
    private int _underWay;

    /// <summary>
    /// Records the inputs of the quota check: the store's size, and whether puts have increased it. Followers record
    /// them too, so that a new leader can check the quota immediately.
    /// </summary>
    public void Note(ReadView view, bool compactsEarly)
    {
        var now = view.Stats;
        if (now.KeptBytes != _size.KeptBytes)
        {
            _hasGrownByPuts = now.KeptBytes > _size.KeptBytes && now.LiveBytes >= _size.LiveBytes;
        }

        _size = (now.KeptBytes, now.LiveBytes);
        _neededBytes = now.KeptBytes - (compactsEarly ? view.Root.CompactableBytes : 0);
        _hasGrownByPuts &= !view.Alarms.StopsPuts;
    }

    /// <summary>
    /// Returns the alarm commands to propose in this round of health checks. The caller must pass this object as the
    /// <c>IProposalWaiter</c> of each proposal.
    /// </summary>
    public IReadOnlyList<AlarmCommand> Next(ClusterVitals cluster, Vitals own, ReadView view, bool isExtraRound)
    {
        if (Volatile.Read(ref _underWay) > 0)
        {
            return [];
        }

        var alarms = view.Alarms;
        List<AlarmCommand> commands =
        [
            .. FindCauses(cluster).Except(alarms.Alarms)
                .Select(static alarm => new AlarmCommand(alarm, IsRaised: true, ClearsItself: true)),
            .. alarms.Alarms.Where(alarm => alarms.ClearsItself(alarm) && IsOver(alarm, cluster))
                .Select(static alarm => new AlarmCommand(alarm, IsRaised: false, ClearsItself: true)),
        ];
        WatchQuotas(cluster, commands);
        if (!isExtraRound)
        {
            WatchForDeadlock(alarms.StopsWrites ? null : cluster.FindDeadlock(own), commands);
        }

        Volatile.Write(ref _underWay, commands.Count);
        return commands;
    }

    /// <inheritdoc/>
    public void Completed(in ProposeOutcome outcome) => Interlocked.Decrement(ref _underWay);

    private static IEnumerable<Alarm> FindCauses(ClusterVitals cluster)
    {
        foreach (var vitals in cluster.All)
        {
            if (vitals.IsCorrupt)
            {
                yield return new Alarm(vitals.Member.Value, AlarmKind.Corrupt);
            }

            // Low memory on any member raises NOSPACE: that member would be killed and could not reload its store. Low
            // disk space raises NOSPACE only if the members with enough space are not a quorum. Until then, a member
            // with a full disk just falls behind.
            if (vitals.IsShortOfMemory || (vitals.IsShortOfSpace && cluster.LacksSpace))
            {
                yield return new Alarm(vitals.Member.Value, AlarmKind.NoSpace);
            }
        }
    }

    private static bool IsOver(Alarm alarm, ClusterVitals cluster)
    {
        var member = new NodeId(alarm.MemberId);
        return !cluster.Has(member) || (alarm.Kind == AlarmKind.Corrupt
            ? cluster.IsSound(member)
            : cluster.Of(member) is not { IsShortOfMemory: true }
                && (cluster.HasSpace || cluster.Of(member) is { IsShortOfSpace: false }));
    }

    // Raises NOSPACE when puts make the store reach any member's quota. As in etcd, it does not matter which member
    // received the puts. Deletes also grow the store until they are compacted, but they raise no alarm.
    private void WatchQuotas(ClusterVitals cluster, List<AlarmCommand> commands)
    {
        if (_hasGrownByPuts && cluster.All.FirstOrDefault(vitals => _neededBytes >= vitals.QuotaBytes) is { } full)
        {
            _hasGrownByPuts = false;
            commands.Add(new AlarmCommand(new Alarm(full.Member.Value, AlarmKind.NoSpace), IsRaised: true));
        }
    }

    // Raises CORRUPT if the members' hashes keep differing and no hash has a quorum. It is then unknown which member is
    // corrupt, so the alarm names member 0, as in etcd.
    private void WatchForDeadlock(string? deadlock, List<AlarmCommand> commands)
    {
        _deadlockRounds = deadlock is null ? 0 : _deadlockRounds + 1;
        if (deadlock is not null && _deadlockRounds % DeadlockRoundsMax == 0)
        {
            logger.StatesDiffer(deadlock);
            commands.Add(new AlarmCommand(new Alarm(MemberId: 0, AlarmKind.Corrupt), IsRaised: true));
        }
    }
}
