using Quorate.Mvcc;

namespace Quorate.Node.Tests.Members;

/// <summary>The state that a node reports to a cluster that wants to add it.</summary>
public sealed class MembershipStateTests
{
    [Fact]
    public void Lone_node_reports_that_it_has_data_as_soon_as_a_write_is_applied()
    {
        using var machine = new StateMachine(new StateMachineOptions());
        var standing = new MembershipState(new PeerNotes([]), new StateInUse(machine)) { State = NodeState.Alone };
        Assert.Equal(NodeState.Alone, standing.State);

        Apply(machine, new PutCommand("k"u8.ToArray(), "v"u8.ToArray()));

        Assert.Equal(NodeState.AloneWithData, standing.State);
    }

    [Theory]
    [InlineData(NodeState.Member)]
    [InlineData(NodeState.Unconfigured)]
    [InlineData(NodeState.Starting)]
    public void A_write_does_not_change_the_membership_state_except_on_an_empty_standalone_node(NodeState state)
    {
        using var machine = new StateMachine(new StateMachineOptions());
        var standing = new MembershipState(new PeerNotes([]), new StateInUse(machine)) { State = state };

        Apply(machine, new PutCommand("k"u8.ToArray(), "v"u8.ToArray()));

        Assert.Equal(state, standing.State);
    }

    private static void Apply(StateMachine machine, Command command)
    {
        var entry = new CommittedEntry(
            new AppliedId(1, 1), CommittedKind.Command, CommandCodec.ToBytes(command), WantsResult: false);
        machine.ApplyBatch([entry], new NoSink());
    }

    private sealed class NoSink : IApplySink
    {
        public void Completed(int ordinal, ApplyResult result)
        {
        }
    }
}
