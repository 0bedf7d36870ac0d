using Quorate.Storage;

namespace Quorate.Node.Tests.Peer;

/// <summary>Tests two Raft groups that have different members but share the peer connections of one process.</summary>
public sealed class GroupPeersTests
{
    private readonly MemoryNetwork _network = new();
    private readonly HubMember _one;
    private readonly HubMember _two;
    private readonly HubMember _three;
    private readonly GroupLink _second;

    public GroupPeersTests()
    {
        (_one, _two, _three) = (new HubMember(_network, 1), new HubMember(_network, 2), new HubMember(_network, 3));
        _one.Hub.Open(new GroupId(1), _one);
        _second = _one.Hub.LinkOf(new GroupId(1));
    }

    [Fact]
    public void Peers_of_every_group_are_dialed()
    {
        _one.Link.SetPeers([_two.Info]);
        _second.SetPeers([_three.Info]);

        _network.Tick(5, _one, _two, _three);

        Assert.Equal(["n2 up", "n3 up"], _one.News);
    }

    [Fact]
    public void Member_removed_by_one_group_stays_connected_if_another_lists_it()
    {
        _one.Link.SetStanding(invited: [], removed: [_two.Info.Id]);
        _second.SetPeers([_two.Info]);

        _network.Tick(5, _one, _two);
        Assert.Equal(["n2 up"], _one.News);

        _second.SetPeers([]);
        _network.Tick(1200, _one, _two);
        Assert.Equal(["n2 up", "n2 down"], _one.News);
    }

    [Fact]
    public void Peers_are_dialed_only_on_ticks_of_the_first_Raft_group()
    {
        _one.Link.SetPeers([_two.Info]);

        _second.Tick();
        Assert.Equal(0, _network.Dials);

        _one.Link.Tick();
        Assert.Equal(1, _network.Dials);
    }
}
