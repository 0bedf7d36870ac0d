using Microsoft.Extensions.Logging;
using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Raises and clears CORRUPT alarms on the leader, based on the members' health reports. Owned by the node loop.
/// </summary>
internal sealed class AlarmController(GroupContext context, ILogger logger)
{
    // How many health check rounds to wait before raising CORRUPT when the members' hashes differ and none has a
    // majority. The wait gives a restarting member time to return and break the tie.
    private const int DeadlockRoundsMax = 20;

    private readonly PendingProposals _pending = new(context);
    private int _deadlockRounds;

    /// <summary>Proposes the alarm commands of this round of health checks.</summary>
    public void AddTo(
        Queue<ProposalRequest> proposals, ClusterVitals cluster, Vitals own, AlarmTable alarms, bool isExtraRound)
    {
        // The alarm table does not show the commands in flight yet, so they would be proposed twice.
        if (_pending.Any)
        {
            return;
        }

        var causes = cluster.All.Where(static vitals => vitals.IsCorrupt)
            .Select(static vitals => new Alarm(vitals.Member.Value, AlarmKind.Corrupt));
        foreach (var alarm in causes.Except(alarms.Alarms))
        {
            _pending.Add(proposals, new AlarmCommand(alarm, IsRaised: true, ClearsItself: true));
        }

        // Clear an automatic alarm once its member has been removed, or its hashes match the others' again.
        foreach (var alarm in alarms.Alarms.Where(one => one.Kind == AlarmKind.Corrupt && alarms.ClearsItself(one)))
        {
            var member = new NodeId(alarm.MemberId);
            if (!cluster.Has(member) || cluster.HasMatchingHashes(member))
            {
                _pending.Add(proposals, new AlarmCommand(alarm, IsRaised: false, ClearsItself: true));
            }
        }

        // A deadlock is a hash mismatch in which no hash can reach a quorum. Its duration is counted in regular rounds,
        // which are evenly spaced. It needs no alarm while another one already stops writes.
        if (!isExtraRound)
        {
            RaiseAlarmIfHashesStayTied(alarms.StopsWrites ? null : cluster.FindDeadlock(own), proposals);
        }
    }

    // Raises CORRUPT if the members' hashes keep differing and no hash has a quorum. It is then unknown which member is
    // corrupt, so the alarm names member 0, as in etcd.
    private void RaiseAlarmIfHashesStayTied(string? deadlock, Queue<ProposalRequest> proposals)
    {
        _deadlockRounds = deadlock is null ? 0 : _deadlockRounds + 1;
        if (deadlock is not null && _deadlockRounds % DeadlockRoundsMax == 0)
        {
            var disarm = TypedCommand.ForCluster(TypedCommand.DisarmAlarms, context.Identity.ClusterId);
            logger.StatesDiffer(deadlock, disarm);
            _pending.Add(proposals, new AlarmCommand(new Alarm(MemberId: 0, AlarmKind.Corrupt), IsRaised: true));
        }
    }
}
