using Quorate.Raft;

namespace Shared;

/// <summary>Advances the timers of single members, apart from the virtual clock.</summary>
internal sealed partial class Scenario
{
    private void Tick(string who, int count)
    {
        for (var i = 0; i < count; i++)
        {
            ForEach(who, member => member.Tick());
        }
    }

    // Runs this member's clock until its election timer fires.
    private void TimeOut(SimulatedMember member)
    {
        if (Version > 1)
        {
            SkipWaitForLostLeader();
        }

        var left = member.Running.Status().TicksToElection
            ?? throw new ScenarioException($"{member.Id} has no election timer: it is the leader, or not a voter");
        Tick($"{member.Id}", Math.Max(1, left));
    }

    // Thesis 4.2.3: a follower ignores campaigns for the shortest election timeout after it has heard from its leader.
    // When a timer runs out by itself, the last messages of a lost leader have arrived, and that time has passed on the
    // other followers too. Without this, they would ignore the member that is made to time out first.
    private void SkipWaitForLostLeader()
    {
        var lastMessages = Network.Packets.FindAll(packet => packet.DueAt <= Now + Packet.TravelTicks
            && SimulatedMember.IsFromLeader(packet.Message) && !IsLeading(packet.Message.From));
        lastMessages.ForEach(packet => MoveOne("deliver", packet));
        foreach (var follower in _members.Where(HasLostLeader))
        {
            if (follower.Running.Status().TicksToElection is { } left)
            {
                // Its own timer must not fire before the request can arrive.
                Tick($"{follower.Id}", Math.Min(ElectionTicks - follower.SilentTicks, left - Packet.TravelTicks));
            }
        }
    }

    private bool HasLostLeader(SimulatedMember member) =>
        member is { IsPaused: false, Core.Role: RoleState.Follower { Following: var leader } }
        && leader != NodeId.None
        && (!IsLeading(leader) || Network.IsCut(leader, member.Id));

    private bool IsLeading(NodeId id) => Member($"{id}") is { IsPaused: false, Core.Role: RoleState.Leader };

    // Elects the member and discards the output, for scenarios that need a leader but do not test elections.
    private void Elect(SimulatedMember member, string settling)
    {
        if (member.Running.Role is RoleState.Follower)
        {
            TimeOut(member);
        }

        Settle(settling);
        if (member.Running.Role is not RoleState.Leader)
        {
            throw new ScenarioException($"{member.Id} did not win the election");
        }

        _output.Clear();
    }
}
