using Quorate.Raft;

namespace Quorate.Simulator;

/// <content>
/// Checks that a quorum acknowledges each round of heartbeats that confirms linearizable reads. Checking only the
/// results of reads is not enough, because a miscounted quorum rarely causes a stale or stalled read.
/// </content>
internal sealed partial class ClusterChecker
{
    private readonly Dictionary<(Term Term, NodeId Follower), ulong> _readRounds = [];

    private void NoteReadRound(Message.HeartbeatResponse response)
    {
        var key = (response.Term, response.From);
        _readRounds[key] = Math.Max(response.ReadRound, _readRounds.GetValueOrDefault(key));
    }

    private void CheckReadQuorum(RaftCore core, RaftStatus before, ulong round)
    {
        var term = core.HardState.Term;
        if (before.HardState.Term != term)
        {
            // The term has changed since the previous check, so it is unknown in which term the leader confirmed this
            // round of linearizable reads. Its quorum therefore cannot be checked.
            return;
        }

        // The quorum may come from any configuration that was in force during this iteration of the node loop.
        for (var upTo = core.Log.LastIndex; ;)
        {
            var (index, config) = _configs.At(core.Log, _committed, upTo);
            if (ConfigBook.IsQuorum(config, HasResponded))
            {
                return;
            }

            Demand(index > before.Last.Index, "ReadQuorum",
                $"{core.Self} confirms read round {round} of term {term} without a quorum of {config}");
            upTo = index.Previous;
        }

        bool HasResponded(NodeId id) => id == core.Self || _readRounds.GetValueOrDefault((term, id)) >= round;
    }
}
