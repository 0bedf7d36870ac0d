using Quorate.Raft;

namespace Quorate.Node.Tests.Peer;

/// <summary>
/// Tests how a member learns its peers' feature levels, and that it disconnects a peer that does not support the
/// cluster's level.
/// </summary>
public sealed class FeatureLevelLinkTests
{
    private readonly MemoryNetwork _network = new();

    [Fact]
    public void Feature_level_of_a_peer_is_known_only_while_it_is_connected()
    {
        var one = new HubMember(_network, 1);
        var two = new HubMember(_network, 2, options => Knowing(options, 4));
        Assert.Equal(0u, one.Hub.FeatureLevelOf(two.Info.Id));

        one.Link.SetPeers([two.Info]);
        _network.Tick(5, one, two);
        Assert.Equal(4u, one.Hub.FeatureLevelOf(two.Info.Id));

        two.Hub.Close();
        _network.Run();
        Assert.Equal(0u, one.Hub.FeatureLevelOf(two.Info.Id));
    }

    [Fact]
    public void Downgraded_peer_is_reported_at_its_lower_level_even_while_its_old_connection_is_open()
    {
        var one = new HubMember(_network, 1);
        var before = new HubMember(_network, 2, options => Knowing(options, 4));
        one.Link.SetPeers([before.Info]);
        _network.Tick(5, one, before);

        // Member 2 restarts at a lower feature level, while the connection of its previous process is still open.
        var after = new HubMember(_network, 2, options => Knowing(options, 3));
        after.Link.SetPeers([one.Info]);
        _network.Tick(5, after);

        Assert.Equal(3u, one.Hub.FeatureLevelOf(after.Info.Id));
    }

    [Fact]
    public void Peer_is_disconnected_and_cannot_reconnect_once_the_cluster_feature_level_exceeds_its_own()
    {
        var level = 1u;
        var one = new HubMember(_network, 1, options => Knowing(options, 2, () => level));
        var two = new HubMember(_network, 2, options => Knowing(options, 1));
        one.Link.SetPeers([two.Info]);
        _network.Tick(5, one, two);
        Assert.True(one.Hub.IsUp(two.Info.Id));

        level = 2;
        _network.Tick(20, one, two);

        Assert.False(one.Hub.IsUp(two.Info.Id));
        Assert.True(one.Metrics.Refusals(RefusedBecause.OlderFeatures) > 0);
        Assert.Contains(one.Lines, line => line.Contains("supports feature level 1", StringComparison.Ordinal));
    }

    private static PeerHubOptions Knowing(PeerHubOptions options, uint level, Func<uint>? inForce = null) => new()
    {
        Self = options.Self,
        Name = options.Name,
        ClusterId = options.ClusterId,
        DirectoryId = options.DirectoryId,
        AdvertisedPeerUrls = options.AdvertisedPeerUrls,
        FeatureLevel = level,
        LevelInForce = inForce ?? (() => 1),
    };
}
