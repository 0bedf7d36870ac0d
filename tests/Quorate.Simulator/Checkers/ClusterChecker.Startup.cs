using Quorate.Raft;

namespace Quorate.Simulator;

/// <content>What a node recovers at startup, compared with what its disk held.</content>
internal sealed partial class ClusterChecker
{
    // For each node, the log that it recovered at startup but could not sync because its disk was full. That log is
    // durable once the node's next write begins.
    private readonly DurableLog?[] _unconfirmed = new DurableLog?[machines];

    /// <summary>Checks the state that a process has recovered from its disk at startup.</summary>
    /// <param name="node">The machine.</param>
    /// <param name="core">What it has recovered.</param>
    /// <param name="isFirst">Whether its directory is new.</param>
    /// <param name="mayLoseLog">Whether its disk was damaged, or it has been allowed to repair itself.</param>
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
