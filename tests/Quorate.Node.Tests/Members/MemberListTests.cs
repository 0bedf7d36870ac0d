using Quorate.Raft;

namespace Quorate.Node.Tests;

public sealed class MemberListTests
{
    private static readonly StartMember[] List =
    [
        new("n1", ["http://127.0.0.1:2380"]),
        new("n2", ["http://127.0.0.1:22380"]),
        new("größe", ["http://127.0.0.1:32380", "http://[::1]:32380"]),
    ];

    [Fact]
    public void The_order_of_the_initial_members_does_not_affect_the_ids()
    {
        var forth = MemberList.FromStartList("token", List);
        var back = MemberList.FromStartList("token", [.. List.Reverse()]);

        Assert.Equal(forth.ClusterId, back.ClusterId);
        Assert.Equal(new Roster(forth.Members, []).ToBytes(), new Roster(back.Members, []).ToBytes());
    }

    [Fact]
    public void Different_cluster_tokens_give_different_cluster_and_member_ids()
    {
        var one = MemberList.FromStartList("token", List);
        var other = MemberList.FromStartList("another", List);

        Assert.NotEqual(one.ClusterId, other.ClusterId);
        Assert.NotEqual(one.Members[0].Id, other.Members[0].Id);
    }

    [Fact]
    public void Bootstrap_waits_until_all_members_have_been_contacted()
    {
        var (_, members) = MemberList.FromStartList("token", List);
        var meeting = new BootstrapBarrier(members.Skip(1), missingAllowed: 0);

        meeting.Met(members[1].Id);
        Assert.False(meeting.IsOver);
        Assert.Equal([members[2].Name], meeting.WaitingFor);

        meeting.Met(members[2].Id);
        Assert.True(meeting.IsOver);
        Assert.Empty(meeting.WaitingFor);
    }

    [Fact]
    public void Bootstrap_waits_for_only_two_of_three_members_if_one_is_allowed_to_be_missing()
    {
        var (_, members) = MemberList.FromStartList("token", List);
        var meeting = new BootstrapBarrier(members.Skip(1), missingAllowed: 1);

        Assert.False(meeting.IsOver);
        meeting.Met(members[1].Id);

        Assert.True(meeting.IsOver);
    }
}
