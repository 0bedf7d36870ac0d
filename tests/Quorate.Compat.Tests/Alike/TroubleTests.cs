using Google.Protobuf;
using Quorate.Compat.Tests.Servers;
using Quorate.Protocol;
using Cluster = Quorate.TestKit.Cluster;

namespace Quorate.Compat.Tests.Alike;

/// <summary>
/// Compares with etcd the errors that only a follower, a learner or a failing cluster returns. Each request is repeated
/// until it gets the expected error, because a member takes time to notice a failure or a change of role.
/// </summary>
public sealed class TroubleTests(ThreeMembers pair) : IClassFixture<ThreeMembers>
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private static readonly RangeRequest Read = new() { Key = ByteString.CopyFromUtf8("a") };

    [FactNeeding(Needs.Etcd)]
    public Task Errors_of_followers_learners_and_an_unhealthy_cluster_match_etcd() =>
        Task.WhenAll(TakeApartAsync("etcd", pair.Etcd), TakeApartAsync("quorate", pair.Ours));

    private static async Task TakeApartAsync(string who, Cluster cluster)
    {
        var (first, learner) = (cluster.Nodes[0], cluster.MakeSpare());
        await ExpectAsync("FailedPrecondition: etcdserver: not leader", new MoveLeaderRequest(), [.. cluster.Nodes]);

        var add = new MemberAddRequest { PeerURLs = { learner.PeerUrl }, IsLearner = true };
        await ExpectAsync("FailedPrecondition: etcdserver: Peer URLs already exists", add, first);
        var all = string.Join(',', cluster.Nodes.Append(learner).Select(node => $"{node.Name}={node.PeerUrl}"));
        learner.Start(["--initial-cluster", all, "--initial-cluster-state", "existing", .. cluster.Flags]);

        // Match only the message, because the status code differs between etcd versions.
        await ExpectAsync(": etcdserver: rpc not supported for learner", Read, learner);

        // The add request is retried until the cluster notices the killed node and reports itself unhealthy. The
        // request reuses an existing member's URL, so an attempt made before then cannot add a member.
        cluster.Nodes[1].Kill();
        add.IsLearner = false;
        await ExpectAsync("Unavailable: etcdserver: unhealthy cluster", add, first);

        cluster.Nodes[2].Kill();
        await ExpectAsync("Unavailable: etcdserver: no leader", new RangeRequest(Read) { Serializable = true }, first);

        async Task ExpectAsync(string text, IMessage request, params ClusterNode[] nodes)
        {
            var (tries, answer) = (0, "");
            await Cluster.WaitAsync(text, Patience, async () =>
            {
                using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(3));
                using var side = new Side(who, nodes[tries++ % nodes.Length].Url)
                {
                    Headers = [new("hasleader", "true")],
                };
                answer = await side.AskAsync(request, limit.Token);
                return answer.EndsWith(text, StringComparison.Ordinal);
            }).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Assert.True(answer.EndsWith(text, StringComparison.Ordinal), $"{who} says '{answer}', not '{text}'");
        }
    }
}
