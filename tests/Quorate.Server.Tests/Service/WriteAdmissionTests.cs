using System.Net;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Server.Services;
using Quorate.Server.Tests.Http;

namespace Quorate.Server.Tests.Service;

/// <summary>A write passes the same checks whether or not its admission has to wait.</summary>
public sealed class WriteAdmissionTests
{
    private const int QuotaBytes = 10_000;

    private static readonly Dictionary<string, Action<FakeMember>> Conditions = new()
    {
        ["healthy"] = _ => { },
        ["briefly stalled disk"] = member => member.DiskStall = DiskStall.Brief,
        ["stalled disk"] = member => member.DiskStall = DiskStall.Lasting,
        ["no leader"] = member => member.Status = FakeMember.StatusOf(leader: 0),
        ["joining"] = member => member.CatchUp = CatchUp.Joining,
        ["restarting"] = member => member.IsRestarting = true,
        ["removed"] = member => member.Status = member.Status with { NodeState = NodeState.Removed },
        ["apply backlog"] = member =>
            member.Status = member.Status with { Raft = member.Raft with { Commit = new LogIndex(1_000_000) } },
        ["over quota"] = member => member.Store("large"u8.ToArray(), new byte[QuotaBytes]),
        ["authentication"] = member =>
        {
            member.Apply(new FeatureLevelCommand(AuthTable.FeatureLevel));
            member.Apply(new AuthCommand.AddUser("root", default, NoPassword: true));
            member.Apply(new AuthCommand.GrantRole("root", "root"));
            member.Apply(new AuthCommand.Enable());
        },
    };

    [Theory]
    [InlineData("healthy", true)]
    [InlineData("briefly stalled disk", true)]
    [InlineData("no leader", true)]
    [InlineData("stalled disk", false)]
    [InlineData("joining", false)]
    [InlineData("restarting", false)]
    [InlineData("removed", false)]
    [InlineData("apply backlog", false)]
    [InlineData("over quota", false)]
    [InlineData("authentication", false)]
    public async Task Admission_does_not_depend_on_whether_a_write_reads_a_value(string condition, bool isProposed)
    {
        var synchronous = await WriteAsync(condition, CompareTarget.Version);
        var asynchronous = await WriteAsync(condition, CompareTarget.Value);

        Assert.Equal(asynchronous, synchronous);
        Assert.Equal(isProposed, synchronous.IsProposed);
    }

    private static async Task<(Failure? Error, bool IsProposed, bool WaitedForLeader)> WriteAsync(
        string condition, CompareTarget target)
    {
        await using var api = await ApiUnderTest.StartAsync(quotaBytes: QuotaBytes);
        var key = "key"u8.ToArray();
        var txn = new TxnCommand(
            [new TxnCompare(key, RangeEnd: default, target, CompareRelation.Equal)],
            [new TxnOperation.Put(new PutCommand(key, "value"u8.ToArray()))],
            []);
        var caller = new Caller(new Credentials(IPAddress.Loopback));
        var timeout = TimeSpan.FromMinutes(1);
        var options = new CallOptions(Deadline.After(TimeProvider.System, timeout), caller) { Wait = timeout };
        Conditions[condition](api.Member);

        var outcome = await api.Services.Kv.WriteAsync(txn, options);
        return (outcome.Rejected, api.Member.Proposed.OfType<TxnCommand>().Any(), api.Member.LastWait is not null);
    }
}
