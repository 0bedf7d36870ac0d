using Quorate.Raft;

namespace Quorate.Simulator;

/// <content>What a node recovers at startup, compared with what its disk held.</content>
internal sealed partial class ClusterChecker
{
    // For each node that started with a full disk, the log that it recovered but could not sync. The checker treats
    // that log as durable only once the node begins its next write.
    private readonly DurableLog?[] _unconfirmed = new DurableLog?[machines];

    /// <summary>Checks the state that a process has recovered from its disk at startup.</summary>
    /// <param name="node">The number of the machine that started.</param>
    /// <param name="core">The Raft core, which holds the recovered state.</param>
    /// <param name="isFirst">Whether the machine's data directory is new.</param>
    /// <param name="mayLoseLog">
    /// Whether log entries may be missing, because the disk was damaged or the node was allowed to repair itself.
    /// </param>
    public void Started(int node, RaftCore core, bool isFirst, bool mayLoseLog)
    {
        if (isFirst || _idOf[node] != core.Self)
        {
            BecomesMember(node, core.Self, isTakenOver: !isFirst);
        }
        else
        {
            DemandNothingLost(node, core, mayLoseLog);
        }

        if (core.StartedWith is { DurableUpTo: not null } && !_disks[node].IsSameAs(core.HardState, core.Log)
            && _underWay[node] is not null)
        {
            var recovered = _unconfirmed[node] = _disks[node].Copy();
            recovered.Restart(core.HardState, core.Log);
        }
        else
        {
            (_underWay[node], _unconfirmed[node]) = (null, null);
            _disks[node].Restart(core.HardState, core.Log);
            NoteVote(node, core.HardState);
        }

        var shadow = _shadows[node];
        shadow.HardState = core.HardState;
        shadow.Role = RaftRole.Follower;
        shadow.IsTruncated = false;
        shadow.Commit = shadow.Applied = core.AppliedIndex;
        TakeLog(shadow, core.Log);
        if (_entries.Count == 0 && core.Log.Last.Index.Value == 1)
        {
            _entries[core.Log.Last] = null;
            _configs.Add(core.Log.Last, core.Log.Config);
        }
    }

    private void DemandNothingLost(int node, RaftCore core, bool mayLoseLog)
    {
        var disk = _disks[node];
        if (disk.IsLostBy(core))
        {
            Demand(mayLoseLog, "Durability", $"node {node} has discarded its log, although its disk lost nothing");
            _lostDisks[core.Self.Value] = disk.OrNewer(_lostDisks.GetValueOrDefault(core.Self.Value));
            return;
        }

        var isSame = disk.IsSameAs(core.HardState, core.Log);
        if (!isSame && _underWay[node] is { } frame)
        {
            var withFrame = disk.Copy();
            withFrame.Apply(frame);
            isSame = withFrame.IsSameAs(core.HardState, core.Log);
        }

        Demand(isSame, "Durability",
            $"node {node} recovered {core.HardState} ({core.Log.Before})..{core.Log.Last}; its disk held {disk}");
        Demand(core.CommitIndex >= disk.Commit, "Commit",
            $"node {node} starts with commit {core.CommitIndex}; its disk says {disk.Commit}");
    }
}
