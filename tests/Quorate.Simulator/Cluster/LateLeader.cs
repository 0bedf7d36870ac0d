using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// Sends a membership change to a leader that does not know it was deposed. First the leader is partitioned and paused.
/// The other nodes elect a new leader, which changes the address of an offline member. Then the old leader resumes and
/// is asked to change that address back.
/// </summary>
internal sealed class LateLeader(SimCluster cluster, SimRandom random)
{
    private const long PauseUs = 20_000_000;
    private int _names;

    /// <summary>Starts the scenario, if the seed enables it.</summary>
    public void Begin()
    {
        if (cluster.Plan.Has(FaultKind.LateLeaderAsked))
        {
            cluster.AfterIfFaulty(random.Between(2_000_000L, 5_000_000L), Announce);
        }
    }

    private void Announce()
    {
        if (FindLeader(but: null) is not { } leader)
        {
            cluster.AfterIfFaulty(cluster.Plan.ElectionTimeoutUs, Announce);
            return;
        }

        string[] first = [DrawUrl()];
        var call = Ask(leader, new MemberChange.Announce(first, StaysLearner: false));
        WaitFor(call, () => Hang(first), Announce);
    }

    private void Hang(string[] first)
    {
        var announced = Roster.Of(cluster.Checker.CommittedConfig).Members
            .Single(member => member.PeerUrls[0] == first[0]);
        if (FindLeader(but: null) is not { } late || !cluster.KnowsMembers(late.Member!))
        {
            cluster.AfterIfFaulty(cluster.Plan.ElectionTimeoutUs, () => Hang(first));
            return;
        }

        cluster.Network.SetCuts((from, to) => (from == late.Host) != (to == late.Host));
        late.Pause(PauseUs);
        MoveElsewhere(late, announced, first);
    }

    private void MoveElsewhere(SimNode late, MemberInfo announced, string[] first)
    {
        if (FindLeader(but: late) is not { } next)
        {
            cluster.AfterIfFaulty(cluster.Plan.ElectionTimeoutUs, () => MoveElsewhere(late, announced, first));
            return;
        }

        var call = Ask(next, new MemberChange.Update(announced.Id, [DrawUrl()]));
        WaitFor(call, () => GoOn(late, announced, first), () => MoveElsewhere(late, announced, first));
    }

    private void GoOn(SimNode late, MemberInfo announced, string[] first)
    {
        if (late.IsUp)
        {
            cluster.Table.Count(FaultKind.LateLeaderAsked);
            late.Resume();
            Ask(late, new MemberChange.Update(announced.Id, first));
        }

        cluster.AfterIfFaulty(cluster.Plan.ElectionTimeoutUs, () =>
        {
            cluster.Network.SetCuts((_, _) => false);
            cluster.AfterIfFaulty(random.Between(1_000_000L, 5_000_000L), Announce);
        });
    }

    private void WaitFor(AdminCall call, Action done, Action notDone) =>
        cluster.AfterIfFaulty(cluster.Plan.ElectionTimeoutUs, () =>
        {
            if (!call.IsCompleted)
            {
                WaitFor(call, done, notDone);
            }
            else if (call.IsDone)
            {
                done();
            }
            else
            {
                notDone();
            }
        });

    private AdminCall Ask(SimNode asked, MemberChange change)
    {
        var call = new AdminCall(cluster, change);
        cluster.Trace(asked, $"is asked to {change}");
        var ticks = 20 * cluster.Plan.ElectionTicks;
        asked.Enter(asked.Process!, () => asked.Member!.Change(change, force: false, ticks, call));
        cluster.Events.After(40 * cluster.Plan.ElectionTimeoutUs, call.GiveUp);
        return call;
    }

    private string DrawUrl() => $"http://later{++_names}:2380";

    private SimNode? FindLeader(SimNode? but) => cluster.Nodes.Find(node => node != but
        && node is { IsUp: true, IsPaused: false } && node.Member!.Core.Role.Role == RaftRole.Leader);
}
