using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Cli.Tests.Fakes;
using Quorate.Client;
using Quorate.Node;
using Quorate.Server;

namespace Quorate.Cli.Tests.Maintenance;

/// <summary>A standby follows every change of its source, but no source that was wiped or restored.</summary>
[Trait("Tier", "System")]
public sealed class StandbySourceTests : StandbyFixture
{
    private const string Halted = "the standby keeps its keys", Backup = "backup.db", Peer = "http://127.0.0.1:1";

    private IKvClient Other => Third.Client.Kv;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Delete_of_all_keys_is_mirrored_after_an_outage(bool isPartlyWritten)
    {
        await FillAsync(From, "p/", 200);
        await From.CompactAsync((await From.PutAsync("p/0000", "2")).Header.Revision);
        await SyncAsync();
        await From.DeleteAsync(KeyRange.Prefix("p/"));
        if (isPartlyWritten)
        {
            await To.DeleteAsync(KeyRange.Between("p/0000", "p/0050"));
            await To.PutAsync(PositionKey, (await ReadPositionAsync() with { Consistent = false }).ToBytes());
        }

        await SyncAsync();

        Assert.Empty(await ReadAsync(Destination));
    }

    [Fact]
    public async Task Expired_sessions_are_deleted_after_a_compaction()
    {
        await From.PutAsync("p/setting", "1");
        var lease = (await Source.Client.Lease.GrantAsync(TimeSpan.FromHours(1))).Id;
        await Task.WhenAll("abc".Select(name => From.PutAsync($"p/{name}", "1", new() { Lease = lease })));
        await SyncAsync();
        await Source.Client.Lease.RevokeAsync(lease);
        await CompactAsync(From);

        Assert.Contains("updated 3", await SyncAsync());
    }

    [Fact]
    public async Task History_that_a_policy_keeps_is_no_reason_to_stall()
    {
        await Source.RunAsync("policy", "set", "p/", "--keep-history=1h");
        await From.PutAsync("p/a", "1");
        await SyncAsync();
        await From.PutAsync("p/a", "2");
        await CompactAsync(From);

        Assert.Contains(Following, await SyncAsync());
    }

    [Fact]
    public async Task Writes_of_other_clients_to_the_standby_are_repaired()
    {
        await FillAsync(From, "p/", 10);
        await SyncAsync();
        await Task.WhenAll(To.PutAsync("p/0001", "other"), To.PutAsync("p/stray", "1"), To.DeleteAsync("p/0002"));

        Assert.Contains("updated 3", await SyncAsync());
    }

    [Fact]
    public async Task Stray_key_is_deleted_even_if_the_standby_has_compacted_its_history()
    {
        await FillAsync(From, "p/", 10);
        await SyncAsync();
        await To.PutAsync("p/stray", "1");
        await CompactAsync(To);

        Assert.Contains("updated 1", await SyncAsync());
    }

    [Fact]
    public async Task Interrupted_delete_of_most_keys_is_finished_after_a_compaction()
    {
        await Task.WhenAll(From.PutAsync("p/a", "1"), FillAsync(From, "p/b", 100));
        await From.PutAsync("p/b-newest", "1");
        using var mirror = Start("--max-txn-ops=5");
        await mirror.AwaitAsync(Following);
        var before = await To.GetAsync(KeyRange.Prefix("p/b0"));
        await From.DeleteAsync(KeyRange.Prefix("p/b"));
        await AwaitEqualAsync();
        await mirror.StopAsync();

        // Put the standby back to where it was after the first transaction of the delete.
        var partial = await To.GetAsync(KeyRange.All, new() { Revision = before.Header.Revision + 1 });
        await To.TxnAsync(new Txn { Then = [.. partial.KeyValues.Select(static kv => new Op.Put(kv.Key, kv.Value))] });
        await CompactAsync(From);

        Assert.Contains("updated 97", await SyncAsync());
    }

    [Fact]
    public async Task Source_that_is_replaced_during_the_comparison_deletes_nothing()
    {
        using var folder = new TempFolder();
        await Source.RunAsync("snapshot", "save", Path.Combine(folder, Backup));
        var (data, copy) = (await RestoreAsync(folder), Path.Combine(folder, "copy"));
        foreach (var path in Directory.GetFileSystemEntries(data, "*", SearchOption.AllDirectories))
        {
            var target = Path.Combine(copy, Path.GetRelativePath(data, path));
            Directory.CreateDirectory(File.Exists(path) ? Path.GetDirectoryName(target)! : target);
            if (File.Exists(path))
            {
                File.Copy(path, target);
            }
        }

        await using var full = await ServeAsync(data);
        await using var wiped = await ServeAsync(copy);
        await using var toFull = new QuorateClient(full.CallInvoker);
        await using var toWiped = new QuorateClient(wiped.CallInvoker);
        await Task.WhenAll(FillAsync(toFull.Kv, "p/", 100), PlayAsync(toWiped.Kv, "z=1 z=2 z=3 compact"));
        using var link = new FaultyLink(new Uri(full.ClientUrls[0]).Authority);
        using (var first = StartBetween(link.Endpoint, Destination.Endpoint))
        {
            await first.AwaitAsync(Following);
            await first.StopAsync();
        }

        // The last page starts after this key.
        var (isStalled, isReplaced) = (false, false);
        link.CreateStallRule = () => bytes =>
            !Volatile.Read(ref isReplaced) && bytes.AsSpan().IndexOf("p/0079\0"u8) >= 0 && (isStalled = true);
        using var mirror = StartBetween(link.Endpoint, Destination.Endpoint);
        await Wait.UntilAsync(() => Volatile.Read(ref isStalled));
        link.Reconnect(new Uri(wiped.ClientUrls[0]).Authority);
        Volatile.Write(ref isReplaced, true);

        await mirror.AwaitErrorAsync(Halted);
        Assert.Contains("lacks 100 of the standby's 100 keys", (await mirror.StopAsync()).Error);
        Assert.Equal(100, await Destination.CountAsync("p/0"));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("p/0097")]
    [InlineData("p/stray")]
    public async Task Compaction_during_the_comparison_causes_a_repair_only_for_another_clients_write(string? foreign)
    {
        await FillAsync(From, "p/", 100);
        await SyncAsync();
        await To.PutAsync(foreign ?? "outside", "other");
        using var link = new FaultyLink(Destination.Endpoint);

        // The second of three pages starts after this key.
        var (isStalled, isCompacted) = (false, false);
        link.CreateStallRule = () => bytes =>
            !Volatile.Read(ref isCompacted) && bytes.AsSpan().IndexOf("p/0015\0"u8) >= 0 && (isStalled = true);
        using var mirror = StartBetween(Source.Endpoint, link.Endpoint);
        await Wait.UntilAsync(() => Volatile.Read(ref isStalled));
        await PlayAsync(From, "0001=2 0002 0098=2 0099 new=1 compact");
        Volatile.Write(ref isCompacted, true);
        link.Reconnect(Destination.Endpoint);

        await mirror.AwaitAsync(Following);
        await AwaitEqualAsync();

        // A second pass over the keys would end at a later revision.
        Assert.Contains(foreign is null ? "updated 0 as of revision 2;" : "updated 6", (await mirror.StopAsync()).Out);
    }

    [Fact]
    public async Task Position_that_is_ahead_after_a_premature_notification_is_repaired()
    {
        await FillAsync(From, "p/", 10);
        await SyncAsync();
        var revision = (await From.DeleteAsync(KeyRange.Prefix("p/"))).Header.Revision;
        await To.PutAsync(PositionKey, (await ReadPositionAsync() with { Revision = revision }).ToBytes());

        await SyncAsync();

        Assert.Empty(await ReadAsync(Destination));
    }

    [Fact]
    public async Task Revision_that_is_too_large_for_a_watch_is_replaced_by_a_comparison()
    {
        Third.Limits = new() { MemoryBudgetBytes = 32 << 20 };
        await Third.InitializeAsync();
        await FillAsync(Other, $"p/{new string('x', 10_000)}", 1400);
        using var mirror = StartBetween(Third.Endpoint, Destination.Endpoint);
        await mirror.AwaitAsync(Following);

        var revision = (await Other.DeleteAsync(KeyRange.Prefix("p/"))).Header.Revision;
        await Other.PutAsync("p/a", "1");

        await mirror.AwaitAsync("too large for the source to send");
        await Destination.UntilCountAsync("p/x", 0);
        await AwaitEqualAsync(Third, Destination);
        using var plain = LongRun.Start(Third, "make-mirror", Source.Endpoint, "--prefix=p/", $"--rev={revision}");
        Assert.Contains("use --standby", (await plain.EndAsync()).Error);
    }

    [Fact]
    public async Task Unbroken_connection_proves_that_a_compacted_gap_holds_only_ordinary_deletes()
    {
        Third.Limits = new() { MemoryBudgetBytes = 32 << 20 };
        await Third.InitializeAsync();
        await FillAsync(Other, $"p/{new string('x', 10_000)}", 1400);
        using var link = new FaultyLink(Destination.Endpoint);
        using var mirror = StartBetween(Third.Endpoint, link.Endpoint);
        await mirror.AwaitAsync(Following);
        link.IsCut = true;
        await Other.PutAsync("p/a", "1");
        await Wait.UntilAsync(() => link.Held > 0);

        await Other.DeleteAsync(KeyRange.Prefix("p/"));
        await CompactAsync(Other);
        link.IsCut = false;

        await Destination.UntilCountAsync("p/x", 0);
    }

    [Fact]
    public async Task Request_that_the_destination_never_accepts_ends_the_mirror()
    {
        Third.Limits = new() { TxnOperations = 1 };
        await Task.WhenAll(Third.InitializeAsync(), From.PutAsync("p/a", "1"));

        using var mirror = StartBetween(Source.Endpoint, Third.Endpoint);

        Assert.Contains("too many operations", (await mirror.EndAsync()).Error);
    }

    [Fact]
    public async Task Wiped_source_halts_the_mirror_until_an_operator_forces_it()
    {
        await Task.WhenAll(Third.InitializeAsync(), FillAsync(From, "p/", 10));
        await Other.PutAsync("p/heartbeat", "1");
        var (kept, address) = (await ReadAsync(Source), Ports.TakeAddress());
        using var link = new FaultyLink(Source.Endpoint);
        using var mirror = StartBetween(link.Endpoint, Destination.Endpoint, $"--listen-metrics={address}");
        await mirror.AwaitAsync(Following);

        link.Reconnect(Third.Endpoint);

        await mirror.AwaitErrorAsync(Halted);
        await Wait.UntilAsync(async () => !await IsCaughtUpAsync(address));
        Assert.Contains("quorate_mirror_halted 1", await ReadMetricsAsync(address));
        Assert.Contains("quorate_mirror_consistent 0", await ReadMetricsAsync(address));
        Assert.Contains("remains halted", (await mirror.StopAsync()).Out);

        // Even the original source is not followed again without a decision.
        await AssertHaltsAsync(Source, "replaced or restored");
        Assert.Equal(kept, await ReadAsync(Destination));
        using var forced = StartBetween(Third.Endpoint, Destination.Endpoint, "--force");
        await forced.AwaitAsync(Following);
        Assert.Equal(["p/heartbeat=1"], await ReadAsync(Destination));
        Assert.Null((await ReadPositionAsync()).Halted);
    }

    [Fact]
    public async Task Force_that_was_left_in_the_command_line_overrides_nothing()
    {
        await Task.WhenAll(Third.InitializeAsync(), FillAsync(From, "p/", 10));
        using (var first = Start("--force"))
        {
            await first.AwaitAsync(Following);
            await first.StopAsync();
        }

        await AssertHaltsAsync(Third, "once without --force", "--force");
        await AssertHaltsAsync(Third, "once without --force", "--force");
        await AssertHaltsAsync(Third, "restart the mirror with --force");

        using var forced = StartBetween(Third.Endpoint, Destination.Endpoint, "--force");
        await AwaitEqualAsync(Third, Destination);
    }

    [Fact]
    public async Task Halted_standby_can_be_promoted()
    {
        await Task.WhenAll(Third.InitializeAsync(), FillAsync(From, "p/", 10));
        await SyncAsync();
        using var mirror = StartBetween(Third.Endpoint, Destination.Endpoint);
        await mirror.AwaitErrorAsync(Halted);

        Assert.Equal(0, (await RunAsync("--promote")).ExitCode);

        Assert.Contains("was promoted", (await mirror.EndAsync()).Error);
        await AwaitEqualAsync();
    }

    // Each history is a list of revisions: a put of key=value, a delete of a key, or "compact". The two sources have
    // the same cluster id.
    [Theory]
    [InlineData("a=1 b=1", "a=1", "went back from revision 3 to 2")]
    [InlineData("a=1 b=1", "a=1 c=1 b=1", "its revision 3 is not the one")]
    [InlineData("lost=1 last=1", "restored=1 last=1", "value of 'p/lost'")]
    [InlineData("a=1 b=1 a=2 b=2", "a=1 b=1 b=2 b=2 a=3", "value of 'p/a'")]
    [InlineData("a=1 b=1 a=2", "a=1 b=1 b=2 b=3 compact", "value of 'p/a'")]
    [InlineData("a=1 b=1 c=1 d=1", "a=1 b=1 c=1 e=1 f=1 compact", "lacks 1 of the standby's 4 keys")]
    [InlineData("a=1 b=1 c=1", "z=1 z=2 z=3 a=0 b=0 compact", "lacks 3 of the standby's 3 keys")]
    [InlineData("a=1 b=1 c=1", "z=1 z=2 z=3 z=4 compact", "lacks 3 of the standby's 3 keys")]
    public async Task Source_with_another_history_halts_the_mirror(string mirrored, string other, string reason)
    {
        await Third.InitializeAsync();
        await Task.WhenAll(PlayAsync(From, mirrored), PlayAsync(Other, other));
        await SyncAsync();
        var cluster = (await Other.GetAsync("p/")).Header.ClusterId;
        await To.PutAsync(PositionKey, (await ReadPositionAsync() with { SourceCluster = cluster }).ToBytes());

        await AssertHaltsAsync(Third, reason);

        Assert.Equal(await ReadAsync(Source), await ReadAsync(Destination));
    }

    [Fact]
    public async Task Restore_with_a_bumped_revision_halts_the_mirror_even_if_it_lost_only_one_new_key()
    {
        using var folder = new TempFolder();
        await PlayAsync(From, "a=1 b=1 c=1");
        await Source.RunAsync("snapshot", "save", Path.Combine(folder, Backup));
        await From.PutAsync("p/d", "1");
        await SyncAsync();
        await using var restored = await ServeAsync(
            await RestoreAsync(folder, "--bump-revision=1000000000", "--mark-compacted"));
        await using var client = new QuorateClient(restored.CallInvoker);
        var cluster = (await client.Kv.GetAsync("p/")).Header.ClusterId;
        await To.PutAsync(PositionKey, (await ReadPositionAsync() with { SourceCluster = cluster }).ToBytes());

        using var mirror = StartBetween(restored.ClientUrls[0], Destination.Endpoint);

        await mirror.AwaitErrorAsync("lacks 1 of the standby's 4 keys");
    }

    [Fact]
    public async Task Incomplete_standby_notices_a_value_that_was_rolled_back()
    {
        await Third.InitializeAsync();
        await Task.WhenAll(PlayAsync(From, "a=1 b=1 a=2"), PlayAsync(Other, "a=1 b=1 b=1"));
        await SyncAsync();
        var cluster = (await Other.GetAsync("p/")).Header.ClusterId;
        var position = await ReadPositionAsync() with { SourceCluster = cluster, Consistent = false };
        await To.PutAsync(PositionKey, position.ToBytes());

        await AssertHaltsAsync(Third, "value of 'p/a'");
    }

    [Theory]
    [InlineData("a=1 b=1 c=1 d=1", "c d a=2 compact")]
    [InlineData("a=1 b=1 c=1 d=1", "a b c d=2 compact")]
    [InlineData("a=1 b=1 b", "b=2 a=2 compact")]
    public async Task Gap_is_repaired_if_few_keys_are_deleted_or_the_newest_survives(string mirrored, string missed)
    {
        await PlayAsync(From, mirrored);
        await SyncAsync();
        await PlayAsync(From, missed);

        Assert.Contains("The source has compacted", await SyncAsync());
    }

    [Fact]
    public async Task Position_of_an_earlier_release_is_resumed()
    {
        await FillAsync(From, "p/", 10);
        await SyncAsync();
        var cluster = (await ReadPositionAsync()).SourceCluster;
        await To.PutAsync(
            PositionKey, $$"""{"revision":2,"consistent":true,"sourceCluster":{{cluster}},"sourcePrefix":"p/"}""");
        await From.DeleteAsync(KeyRange.Prefix("p/"));

        Assert.Contains("Resuming after revision 2", await SyncAsync());
    }

    private static async Task<string> RestoreAsync(string folder, params string[] flags)
    {
        var data = Path.Combine(folder, "data");
        await TestRun.OfAsync(
        [
            "snapshot", "restore", Path.Combine(folder, Backup), $"--data-dir={data}", "--name=a",
            $"--initial-cluster=a={Peer}", .. flags,
        ]);
        return data;
    }

    private static Task<QuorateServer> ServeAsync(string data) => QuorateServer.StartAsync(
        new ServerOptions { ListenClientUrls = ["http://127.0.0.1:0"], ListenPeerUrls = ["http://127.0.0.1:0"] },
        new MemberOptions { Name = "a", DataDirectory = data, InitialCluster = [], AdvertisePeerUrls = [Peer] },
        NullLoggerFactory.Instance, meters: null, CancellationToken.None);

    private static async Task PlayAsync(IKvClient kv, string history)
    {
        foreach (var step in history.Split())
        {
            await (step.Split('=') switch
            {
                ["compact"] => CompactAsync(kv),
                [var key, var value] => kv.PutAsync($"p/{key}", value),
                _ => kv.DeleteAsync($"p/{step}"),
            });
        }
    }

    private static async Task CompactAsync(IKvClient kv) =>
        await kv.CompactAsync((await kv.PutAsync("outside", "")).Header.Revision);

    private async Task AssertHaltsAsync(RealNode source, string reason, params string[] flags)
    {
        using var mirror = StartBetween(source.Endpoint, Destination.Endpoint, flags);
        await mirror.AwaitErrorAsync(Halted);
        Assert.Contains(reason, (await mirror.StopAsync()).Error);
    }
}
