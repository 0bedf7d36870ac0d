namespace Quorate.Node.Tests.Members;

/// <summary>
/// Tests changing a member's peer URL in the order that etcd uses: update the membership first, and then restart the
/// member at the new URL.
/// </summary>
public sealed class ForcedUpdateTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Forced_peer_url_update_is_reverted_unless_the_member_restarts_at_the_new_url(bool isRestarted)
    {
        using var cluster = TestCluster.OfList(3);
        var leader = cluster.UntilSettled();
        var mover = cluster.Follower;
        var (id, url) = (mover.Member.Self, TestCluster.UrlOf(9));
        mover.Stop();
        mover.Start(mover.Url);
        cluster.Tick(100);

        Assert.True(cluster.Change(leader, new MemberChange.Update(id, [url]), force: true).IsDone);
        cluster.Tick(100);
        Assert.Equal([url], leader.Member.Status().Find(id)!.PeerUrls);
        if (isRestarted)
        {
            mover.Stop();
            mover.Url = url;
            mover.Start(url);
        }

        cluster.Tick(1000);
        cluster.Write(mover, "a");
        Assert.Equal([mover.Url], leader.Member.Status().Find(id)!.PeerUrls);
    }
}
