using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Security;

public sealed class LockVisibilityTests(SecuredNode node) : IClassFixture<SecuredNode>
{
    [Fact]
    public async Task User_sees_only_the_locks_and_holders_that_it_may_read()
    {
        await node.RunAsync("user", "add", "ada:secret");
        await node.RunAsync("role", "add", "team");
        await node.RunAsync("role", "grant-permission", "team", "readwrite", "team/", "--prefix");
        await node.RunAsync("user", "grant-role", "ada", "team");
        using var visible = await HoldAsync("team/job");
        using var hidden = await HoldAsync("other/job");
        using var hiddenSemaphore = await HoldAsync("team/pool", "--limit=2");

        var own = await RunAsAdaAsync("locks", "team/");
        TestRun[] denied =
        [
            await RunAsAdaAsync("locks"), await RunAsAdaAsync("locks", "other/"),
            await RunAsAdaAsync("lock", "other/job", "--try"),
        ];
        var all = await node.RunAsync("locks");

        Assert.Matches("^team/job +lock +user root .*\n$", own.Out);
        Assert.All(denied, run => Assert.Equal((1, ""), (run.ExitCode, run.Out)));
        Assert.All(denied, run => Assert.DoesNotContain("user root", run.Error));
        Assert.Equal(3, all.Out.AsSpan().Count("user root"));
    }

    private async Task<LongRun> HoldAsync(string name, params string[] options)
    {
        var held = LongRun.Start(node, ["lock", name, "--ttl=2m", "--user=root:root-password", .. options]);
        await held.AwaitAsync($"{name}/");
        return held;
    }

    private Task<TestRun> RunAsAdaAsync(params string[] words) => TestRun.OfAsync(
        [.. words, "--endpoints", node.Endpoint, "--user", "ada:secret"], environment: TestRun.LongTimeouts);
}
