using Microsoft.AspNetCore.Http;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Cluster;

/// <summary>The alarm commands, whose output matches etcdctl.</summary>
public sealed class AlarmCommandTests
{
    private const string Alarms =
        """{"alarms":[{"alarm":"NOSPACE","memberId":"00000000000000a1","member":"n1"}]}""";

    [Theory]
    [InlineData("list", "GET")]
    [InlineData("disarm", "DELETE")]
    public async Task Alarms_are_printed_in_etcdctl_format(string verb, string method)
    {
        var asked = "";
        await using var node = await FakeNode.StartAsync((request, response) =>
        {
            asked = $"{request.Method} {request.Target.Split('?')[0]}";
            return response.WriteAsync(Alarms);
        });

        var piped = await TestRun.OfAsync(["alarm", verb, "--endpoints", node.Endpoint]);
        var shown = await TestRun.OfAsync(["alarm", verb, "--endpoints", node.Endpoint], terminal: true);

        Assert.Equal((0, "memberID:161 alarm:NOSPACE\n"), (piped.ExitCode, piped.Out));
        Assert.Contains("NOSPACE  n1", shown.Out, StringComparison.Ordinal);
        Assert.Equal($"{method} /alarms", asked);
    }

    [Fact]
    public async Task Status_shows_size_and_alarms()
    {
        await using var node = await FakeNode.StartAsync(
            200,
            """
            {"me":{"id":"n1"},"role":"leader","compactRevision":7,"stateBytes":900,"quotaBytes":1000,
             "alarms":["NOSPACE"],"clusterId":"0123456789abcdef0123456789abcdef"}
            """);

        var run = await TestRun.OfAsync(["status", "--endpoints", node.Endpoint]);

        Assert.EndsWith(" size=900 quota=1000 compacted=7 alarms=NOSPACE\n", run.Out, StringComparison.Ordinal);
        Assert.Contains("then run `quorate alarm disarm --cluster-id 0123456789abcdef0123456789abcdef`", run.Error);
    }
}
