using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;

namespace Quorate.Cli.Tests.Fakes;

/// <summary>Three fake nodes led by n1, for the golden screens of commands.</summary>
internal sealed partial class ScreenCluster : IAsyncDisposable
{
    private const string ClusterId = "3f2b1c0d9e8f7a6b5c4d3e2f1a0b9c8d";
    private static readonly string[] Ids = ["8d4f2a6b1c3e5f70", "a3c5e7f9b1d30246", "f00dbabe12345678"];

    private readonly FakeNode[] _nodes = new FakeNode[Ids.Length];

    /// <summary>All nodes, as <c>--endpoints</c> takes them.</summary>
    public string Endpoints => string.Join(',', _nodes.Select(node => node.Endpoint));

    public static async Task<ScreenCluster> StartAsync()
    {
        var cluster = new ScreenCluster();
        for (var i = 0; i < Ids.Length; i++)
        {
            var number = i;
            cluster._nodes[i] = await FakeNode.StartAsync((request, response) => cluster.AnswerAsync(
                number, request.Target.Split('?')[0], response));
        }

        return cluster;
    }

    /// <summary>
    /// Replaces ports, which vary between runs: the nodes' with 10001 to 10003, and all others with 10009.
    /// </summary>
    public string WithFixedPorts(string text)
    {
        for (var i = 0; i < _nodes.Length; i++)
        {
            text = text.Replace(_nodes[i].Endpoint, $"127.0.0.1:1000{i + 1}", StringComparison.Ordinal);
        }

        return OtherPort().Replace(text, "127.0.0.1:10009");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes)
        {
            await node.DisposeAsync();
        }
    }

    private Task AnswerAsync(int number, string path, HttpResponse response)
    {
        response.Headers["Quorate-Revision"] = "1017";
        response.Headers["Quorate-Term"] = "3";
        return response.WriteAsync(path switch
        {
            "/status" => Status(number),
            "/members" => $$"""{"members":[{{string.Join(',', Ids.Select((_, i) => Member(i)))}}],"changing":false}""",
            _ => $$"""{"leader":{{Member(0)}},"term":3}""",
        });
    }

    private static string Status(int number) =>
        $$"""
        {"me":{{Named(number)}},"leader":{{Named(0)}},"role":"{{(number == 0 ? "leader" : "follower")}}","term":3,
         "commit":1044,"applied":1044,"revision":1017,"compactRevision":512,"stateBytes":1572864,
         "quotaBytes":2147483648,"version":"0.1.0","clusterId":"{{ClusterId}}",
         "memberId":"{{Ids[number]}}","nodeState":"member","followers":[{{(number == 0 ? Followers : "")}}]}
        """;

    private static string Followers => string.Join(',', Enumerable.Range(1, 2).Select(i =>
        $$"""
        {"id":"n{{i + 1}}","address":"127.0.0.1:2000{{i + 1}}","match":{{1044 - i}},"next":1045,"state":"replicate",
         "lastContactMs":20,"lag":{{i}}}
        """));

    private static string Named(int number) =>
        $$"""{"id":"n{{number + 1}}","address":"127.0.0.1:2000{{number + 1}}"}""";

    private string Member(int number) =>
        $$"""
        {"name":"n{{number + 1}}","id":"{{Ids[number]}}","peerUrls":["http://127.0.0.1:2000{{number + 1}}"],
         "clientUrls":["http://{{_nodes[number].Endpoint}}"],"state":"{{(number == 2 ? "learner" : "voter")}}",
         "leader":{{(number == 0 ? "true" : "false")}},"lagEntries":{{number}},"percent":{{100 - number}},
         "lastContactMs":{{20 * number}}}
        """;

    [GeneratedRegex(@"127\.0\.0\.1:(?!1000|2000)\d{5}")]
    private static partial Regex OtherPort();
}
