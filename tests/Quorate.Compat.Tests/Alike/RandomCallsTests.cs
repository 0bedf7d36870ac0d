using Quorate.Compat.Tests.Servers;
using Xunit.Abstractions;

namespace Quorate.Compat.Tests.Alike;

/// <summary>Real etcd and Quorate get the same random requests and must return the same responses.</summary>
public sealed class RandomCallsTests(LoneMembers pair, ITestOutputHelper output) : IClassFixture<LoneMembers>
{
    // The errors that a client can cause on a healthy member. Their texts are part of the contract.
    private static readonly string[] Texts =
    [
        "InvalidArgument: etcdserver: key is not provided",
        "InvalidArgument: etcdserver: key not found",
        "InvalidArgument: etcdserver: value is provided",
        "InvalidArgument: etcdserver: lease is provided",
        "InvalidArgument: etcdserver: invalid sort option",
        "InvalidArgument: etcdserver: too many operations in txn request",
        "InvalidArgument: etcdserver: duplicate key given in txn request",
        "InvalidArgument: etcdserver: request is too large",
        "NotFound: etcdserver: requested lease not found",
        "FailedPrecondition: etcdserver: lease already exists",
        "OutOfRange: etcdserver: too large lease TTL",
        "OutOfRange: etcdserver: mvcc: required revision has been compacted",
        "OutOfRange: etcdserver: mvcc: required revision is a future revision",
        "InvalidArgument: etcdserver: given member URLs are invalid",
        "NotFound: etcdserver: member not found",
        "DataLoss: etcdserver: corrupt cluster",
        "ResourceExhausted: etcdserver: mvcc: database space exceeded",
        "Unknown: etcdserver: re-configuration failed due to not enough started members",
        "FailedPrecondition: etcdserver: Peer URLs already exists",
        "FailedPrecondition: etcdserver: too many learner members in cluster",
        "FailedPrecondition: etcdserver: can only promote a learner member",
        "FailedPrecondition: etcdserver: can only promote a learner member which is in sync with leader",
        "FailedPrecondition: etcdserver: bad leader transferee",
        "FailedPrecondition: etcdserver: authentication is not enabled",
        "mvcc: duplicate watch ID provided on the WatchStream",
        "mvcc: watcher range is empty",
        "Unknown: mutex: session is expired",
        "Unknown: election: not leader",
        "Unknown: election: no leader",
        "Unknown: \"leader\" field must be provided",
    ];

    [FactNeeding(Needs.Etcd)]
    public async Task Responses_match_etcd()
    {
        var seeds = Seeds.Wanted();
        var findings = new Findings();
        for (var seed = seeds.First; seed <= seeds.Last && findings.Differences.Count == 0; seed++)
        {
            output.WriteLine(Seeds.Replay(seed));
            using var etcd = new Side("etcd", pair.EtcdUrls[0], Seeds.SpeaksJson(seed));
            using var quorate = new Side("quorate", pair.QuorateUrls[0], Seeds.SpeaksJson(seed));
            await new Comparison(etcd, quorate, findings).RunAsync(seed, Seeds.Calls);
            Assert.True(
                findings.Differences.Count == 0,
                $"{Seeds.Replay(seed)}\n{string.Join('\n', findings.Differences)}");
        }

        output.WriteLine($"seeds {seeds.First} to {seeds.Last}, {Seeds.Calls} calls each:");
        foreach (var (outcome, count) in findings.Outcomes)
        {
            output.WriteLine($"{count,8}  {outcome}");
        }

        if (seeds.Last - seeds.First >= Seeds.Usual.Last - Seeds.Usual.First)
        {
            Assert.Empty(findings.Unused);
            Assert.Empty(Texts.Except(findings.Outcomes.Keys));
        }
    }
}
