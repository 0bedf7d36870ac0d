using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests;

/// <summary>The first endpoint accepts connections but sends nothing, and the second one serves.</summary>
public sealed class StalledNodeTests(RealNode node) : IClassFixture<RealNode>, IDisposable
{
    private readonly FaultyLink _stalled = new(node.Endpoint);

    public void Dispose() => _stalled.Dispose();

    [FactNeeding("true")]
    [Trait("Tier", "Extended")]
    public async Task Client_commands_succeed_when_one_endpoint_stalls_temporarily()
    {
        await node.RunAsync("put", "ready", "1");
        _stalled.IsCut = true;

        var put = RunAsync("put", "patient", "1");
        var first = await RunAsync("lock", "door", "--", "true").WaitAsync(TimeSpan.FromMinutes(1));
        var second = await RunAsync("get", "ready").WaitAsync(TimeSpan.FromMinutes(1));
        _stalled.IsCut = false;

        Assert.Equal((0, 0), (first.ExitCode, second.ExitCode));
        Assert.Equal(new TestRun(0, "OK\n", ""), await put);
    }

    private Task<TestRun> RunAsync(params string[] words) => TestRun.OfAsync(
        ["--endpoints", $"{_stalled.Endpoint},{node.Endpoint}", "--timeout", "1h", "--dial-timeout", "1h", .. words]);
}
