using System.Text.Json;
using Quorate.Cli.Tests.Fakes;
using Quorate.Client;
using Quorate.DistributedLock;

namespace Quorate.Cli.Tests.Holding;

/// <summary><c>locks</c> and <c>lock --limit</c>, at a real node.</summary>
[Trait("Tier", "Extended")]
public sealed class LocksCommandTests(RealNode node) : IClassFixture<RealNode>
{
    private const string Holder = @"address 127\.0\.0\.1 +\w+s";

    [Fact]
    public async Task Locks_and_elections_are_listed_but_other_leased_keys_are_not()
    {
        await using var held = await node.Client.Lock.AcquireAsync("list/job\u001b[2J");
        await using var leader = await node.Client.Election.CampaignAsync("list/boss", "ada");
        using var waiter = LongRun.Start(node, "elect", "list/boss", "bob");
        await waiter.AwaitErrorAsync("Waiting");
        await node.RunAsync("put", "list/session/abc", "1", "--ttl", "1h");
        await node.RunAsync("put", "list/items/0", "1");

        var run = await node.RunAsync("locks", "list/");
        await waiter.StopAsync();

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        Assert.Matches(
            $@"^list/boss +election +{Holder} +1 +\w{{16}} +ada\nlist/job\\x1b\[2J +lock +{Holder} +0 +\w{{16}} +-\n$",
            run.Out);
    }

    [Fact]
    public async Task Holder_is_still_known_after_a_new_value_and_a_compaction()
    {
        await using var leader = await node.Client.Election.CampaignAsync("old/boss", "first");
        await leader.ProclaimAsync("second");
        var later = await node.Client.Kv.PutAsync("later", "1");
        await node.RunAsync("compact", $"{later.Header.Revision}");

        using var json = JsonDocument.Parse((await node.RunAsync("locks", "old/", "--json")).Out);

        var listed = Assert.Single(json.RootElement.GetProperty("locks").EnumerateArray());
        Assert.Equal("127.0.0.1", listed.GetProperty("author").GetString());
        Assert.Equal(leader.Key, (Bytes)listed.GetProperty("kv").GetProperty("key").GetBytesFromBase64());
    }

    [Fact]
    public async Task Data_that_blocks_a_lock_is_named()
    {
        await node.RunAsync("put", "users/ada", "1");
        using var waiter = LongRun.Start(node, "lock", "users");
        await waiter.AwaitErrorAsync("Waiting");

        var run = await node.RunAsync("locks", "users");
        await waiter.StopAsync();

        Assert.Contains("the key \"users/ada\" is older than all callers of \"users\"", run.Error);
    }

    [Fact]
    public async Task Failed_attempt_names_the_holder_on_the_command_line_and_in_the_shell()
    {
        await using var held = await node.Client.Lock.AcquireAsync("cron");

        var run = await node.RunAsync("lock", "cron", "--try");
        var shell = await node.RunScriptAsync("locks cron\nlock --try cron");

        Assert.Equal(75, run.ExitCode);
        Assert.Contains("the lock \"cron\" is held by another client (address 127.0.0.1, ", run.Error);
        Assert.Matches($"cron +lock +{Holder}", shell.Out);
        Assert.Contains("(address 127.0.0.1, ", shell.Error);
    }

    [Theory]
    [InlineData("", "builds")]
    [InlineData("app/", "app/_semaphores/builds")]
    public async Task Command_line_and_dotnet_share_the_limit_of_a_semaphore(string prefix, string name)
    {
        var semaphore = new QuorateDistributedSemaphore("builds", 2, node.Client, new() { Prefix = prefix });
        await using var first = await semaphore.AcquireAsync();
        using var second = LongRun.Start(node, "lock", name, "--limit", "2", "--ttl", "2m");
        await second.AwaitAsync($"{prefix}_semaphores/builds/");

        var skipped = await node.RunAsync("lock", name, "--limit", "2", "--try");
        Assert.Null(await semaphore.TryAcquireAsync());
        using var third = LongRun.Start(node, "lock", name, "--limit", "2", "--ttl", "2m");
        await third.AwaitErrorAsync("Waiting");
        var listed = await node.RunAsync("locks", name);
        await first.DisposeAsync();
        await third.AwaitAsync("_semaphores/builds/");
        Assert.Null(await semaphore.TryAcquireAsync());
        await Task.WhenAll(second.StopAsync(), third.StopAsync());

        Assert.Equal(75, skipped.ExitCode);
        Assert.Contains("has reached its limit of 2", skipped.Error);
        Assert.Matches($"^({prefix}_semaphores/builds +semaphore +{Holder} +- .*\n){{3}}$", listed.Out);
    }

    [Fact]
    public async Task Limit_of_zero_is_rejected() =>
        Assert.Equal(2, (await node.RunAsync("lock", "zero", "--limit", "0", "--try")).ExitCode);
}
