using Grpc.Net.Client;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Tests.Fakes;
using Quorate.Client;
using Quorate.Protocol;

namespace Quorate.Cli.Tests.Maintenance;

/// <summary>The output of the etcdctl-compatible <c>endpoint</c> commands.</summary>
public sealed class EndpointCommandTests(RealNode node) : IClassFixture<RealNode>
{
    [Theory]
    [InlineData("endpoint health", @"^\S+ is healthy: successfully committed proposal: took = [\d.]+m?s\n$")]
    [InlineData("endpoint health -w json", """^\[{"endpoint":"\S+","health":true,"took":"\S+"}\]\n$""")]
    [InlineData("endpoint status", @"^\S+, \w+, 3.7.0, 3.7.0, 4.1 kB, 4.1 kB, 0%, [^,]+, \w+, false, .*, , false\n$")]
    [InlineData("endpoint status -w json", """^\[{"Endpoint":"\S+","Status":{"header":.*"downgradeInfo":{}}}\]\n$""")]
    [InlineData("endpoint status -w fields", "\"DBSize\" : 4096\n")]
    [InlineData("endpoint hashkv --command-timeout=1m --dial-timeout=1m", @"^\S+, 1084519789, 1\n$")]
    [InlineData("endpoint hashkv -w table", @"\|    HASH    \| HASH REVISION \|\n[-+]+\n.* 1084519789 \| {13}1 \|\n")]
    [InlineData("member list --consistency=l -w table", @"\| STATUS  \| NAME \|.*\n.*\n.*\| started \|   n1 \|")]
    [InlineData("member list -w fields", "\"Name\" : \"n1\"\n\"PeerURL\" : \"http:")]
    [InlineData("defrag", @"^Finished defragmenting etcd member\[\S+\]. took ")]
    public async Task Output_matches_the_etcdctl_formats(string line, string pattern)
    {
        // A read waits for a leader, so the status is taken after the first election.
        await node.RunAsync("get", "a");

        var run = await node.RunAsync(line.Split(' '));

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        Assert.Matches(pattern, run.Out);
    }

    [Fact]
    public async Task Endpoint_that_is_down_fails_the_command_and_does_not_hide_the_others()
    {
        var down = Ports.TakeAddress();

        var run = await TestRun.OfAsync(
            ["endpoint", "hashkv"],
            environment:
            [
                $"ETCDCTL_ENDPOINTS={down},{node.Endpoint}", "ETCDCTL_COMMAND_TIMEOUT=2m",
                "ETCDCTL_DIAL_TIMEOUT=2m", "QUORATE_WRITE_OUT=fields", "ETCDCTL_WRITE_OUT=json",
            ]);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("\"Hash\" : 1084519789", run.Out);
        Assert.Contains(down, run.Error);
    }

    [Fact]
    public async Task Alarm_makes_an_endpoint_unhealthy_until_it_is_disarmed()
    {
        using var channel = GrpcChannel.ForAddress($"http://{node.Endpoint}");
        await using var client = new QuorateClient(
            channel.CreateCallInvoker(), new QuorateClientOptions { CallTimeout = TimeSpan.FromMinutes(2) });
        await new Protocol.Maintenance.MaintenanceClient(channel).AlarmAsync(new AlarmRequest
        {
            Action = AlarmRequest.Types.AlarmAction.Activate,
            MemberID = 7,
            Alarm = AlarmType.Nospace,
        });

        var alarmed = await node.RunAsync("endpoint", "health");
        var listed = await node.RunAsync("alarm", "list", "-w", "fields");
        await client.Maintenance.DisarmAsync(new MemberAlarm(7, AlarmCause.NoSpace));

        Assert.Equal(1, alarmed.ExitCode);
        Assert.EndsWith("Active Alarm(s): NOSPACE \nerror: unhealthy cluster\n", alarmed.Error);
        Assert.EndsWith("\"MemberID\" : 7\n\"AlarmType\" : NOSPACE\n\n", listed.Out);
        Assert.Equal(0, (await node.RunAsync("endpoint", "health")).ExitCode);
    }

    [Theory]
    [InlineData(999, "999 B")]
    [InlineData(20_480, "20 kB")]
    [InlineData(2_147_483_648, "2.1 GB")]
    public void Sizes_are_in_powers_of_1000(long bytes, string text) => Assert.Equal(text, GoUnits.Size(bytes));
}
