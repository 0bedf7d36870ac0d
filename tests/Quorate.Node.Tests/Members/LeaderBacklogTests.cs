using Quorate.Mvcc;
using Quorate.Raft;
using static Quorate.Node.Tests.Store.StoreSteps;

namespace Quorate.Node.Tests.Members;

/// <summary>A leader with little memory falls behind in apply, while its followers keep forwarding puts.</summary>
public sealed class LeaderBacklogTests
{
    private const long MiB = 1 << 20;
    private const int ValueBytes = 1_400_000;

    [Theory]
    [InlineData(184, 18)]
    [InlineData(256, 32)]
    public void Large_puts_are_rejected_at_the_planned_backlog_and_small_writes_are_not(int limitMiB, int backlogMiB)
    {
        using var cluster = TestCluster.OfList(3);
        foreach (var node in cluster.Running.ToArray())
        {
            node.Stop();
            node.MemoryLimitBytes = limitMiB * MiB;
            node.Start();
        }

        var (leader, follower) = (cluster.UntilSettled(), cluster.Follower);
        leader.IsApplyPaused = true;

        var accepted = Enumerable.Range(0, 100).TakeWhile(key => Forward(PutOf(key, ValueBytes)).IsDone).Count();

        Assert.InRange((long)accepted * ValueBytes, (backlogMiB - 1) * MiB, (backlogMiB + 2) * MiB);
        Assert.Equal(RefusalReason.Overloaded, Forward(PutOf(accepted, ValueBytes)).Refused);
        Assert.True(Forward(PutOf(accepted)).IsDone);

        leader.IsApplyPaused = false;
        cluster.Until(() => leader.Holds($"key{accepted}"));
        Assert.True(Forward(PutOf(accepted, ValueBytes)).IsDone);

        ProposeOutcome Forward(Command command)
        {
            var proposal = follower.Propose(CommandCodec.ToBytes(command));
            cluster.Until(() => proposal.IsTold);
            return proposal.Outcome;
        }
    }
}
