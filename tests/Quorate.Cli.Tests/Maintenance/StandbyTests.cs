using Quorate.Cli.Ctl.Mirroring;
using Quorate.Cli.Tests.Fakes;
using Quorate.Client;

namespace Quorate.Cli.Tests.Maintenance;

/// <summary><c>make-mirror --standby</c> between separate clusters.</summary>
[Trait("Tier", "Extended")]
public sealed class StandbyTests : StandbyFixture
{
    [Fact]
    public async Task Backlog_is_written_in_one_transaction_with_the_position()
    {
        await FillAsync(From, "p/old", 100);
        await SyncAsync();
        await FillAsync(From, "p/new", 500);
        await From.PutAsync("p/new0001", "twice");
        await From.DeleteAsync("p/new0002");

        Assert.Contains("updated 0", await SyncAsync());

        var written = (await To.GetAsync(KeyRange.Prefix("p/new"))).KeyValues.DistinctBy(static kv => kv.ModRevision);
        var position = await To.GetAsync(PositionKey, new() { Revision = Assert.Single(written).ModRevision });
        Assert.Equal((await From.GetAsync("p/")).Header.Revision, StandbyPosition.Parse(position.First)!.Revision);
    }

    [Fact]
    public async Task Gap_after_a_compaction_is_repaired_only_within_the_prefix()
    {
        await Task.WhenAll(To.PutAsync("p", "kept"), To.PutAsync("p0", "kept"), FillAsync(From, "p/b", 200));
        await SyncAsync();
        await From.DeleteAsync(KeyRange.Between("p/b0010", "p/b0150"));
        await FillAsync(From, "p/a", 100);
        await From.CompactAsync((await From.PutAsync("p/b0199", "changed")).Header.Revision);

        Assert.Contains("Compared 160 keys and updated 241", await SyncAsync());

        Assert.Equal(163, (await To.GetAsync(KeyRange.All)).Count);
    }

    [Fact]
    public async Task Idle_mirror_repairs_a_destination_that_was_restored()
    {
        await From.PutAsync("p/a", "old");
        await SyncAsync();
        var backup = (await To.GetAsync(KeyRange.All)).KeyValues;
        using var mirror = Start();
        await mirror.AwaitAsync(Following);
        await From.PutAsync("p/a", "new");
        await AwaitEqualAsync();

        await To.TxnAsync(new Txn { Then = [.. backup.Select(static kv => new Op.Put(kv.Key, kv.Value))] });

        await AwaitEqualAsync();
    }

    [Fact]
    public async Task Late_write_of_a_replaced_mirror_has_no_effect()
    {
        using var link = new FaultyLink(Destination.Endpoint);
        using var first = StartBetween(Source.Endpoint, link.Endpoint);
        await first.AwaitAsync(Following);
        link.IsCut = true;
        await From.PutAsync("p/a", "old");
        await Wait.UntilAsync(() => link.Held > 0);
        await From.PutAsync("p/a", "new");
        await From.PutAsync("p/b", "new");
        await SyncAsync();
        var before = (await To.GetAsync("p/a")).First;

        link.IsCut = false;

        Assert.Contains("another make-mirror has taken over", (await first.EndAsync()).Error);
        Assert.Equal(before, (await To.GetAsync("p/a")).First);
    }

    [Fact]
    public async Task Position_is_inconsistent_while_a_large_revision_is_partly_written()
    {
        await FillAsync(From, "p/", 10);
        using var mirror = Start("--max-txn-ops=5");
        await mirror.AwaitAsync(Following);
        var before = (await To.GetAsync(PositionKey)).Header.Revision;

        await From.DeleteAsync(KeyRange.Prefix("p/"));
        await AwaitEqualAsync();

        var positions = await Task.WhenAll(Enumerable.Range(1, 3).Select(step => ReadPositionAsync(before + step)));
        Assert.Equal([(2, false), (2, false), (3L, true)], positions.Select(static p => (p.Revision, p.Consistent)));
    }

    [Fact]
    public async Task Lag_grows_while_a_policy_blocks_the_mirror_and_an_incomplete_standby_is_not_promoted()
    {
        await FillAsync(From, "p/", 100);
        await Destination.RunAsync("policy", "set", "p/", "--max-keys=50");
        var address = Ports.TakeAddress();
        using var mirror = Start($"--listen-metrics={address}");
        await mirror.AwaitErrorAsync("max-keys");
        await mirror.AwaitErrorAsync(", lag ");
        await Wait.UntilAsync(async () => !await IsCaughtUpAsync(address));
        Assert.Contains("incomplete", (await RunAsync("--promote")).Error);

        await Destination.RunAsync("policy", "set", "p/", "--max-keys=101");

        await Wait.UntilAsync(() => IsCaughtUpAsync(address));
        await AwaitEqualAsync();
    }

    [Fact]
    public async Task Position_of_an_idle_prefix_follows_the_source()
    {
        using var mirror = Start();
        await mirror.AwaitAsync(Following);

        var revision = (await From.PutAsync("other", "1")).Header.Revision;

        await Wait.UntilAsync(async () => (await ReadPositionAsync()).Revision == revision);
    }

    [Fact]
    public async Task Promotion_deletes_the_leased_keys_and_keeps_every_mirror_out()
    {
        var leased = new PutOptions { TimeToLive = TimeSpan.FromHours(1) };
        await Task.WhenAll(From.PutAsync("p/lock", "1", leased), From.PutAsync("p/detached", "1", leased));
        using var mirror = Start();
        await mirror.AwaitAsync(Following);
        await From.PutAsync("p/detached", "1");
        await From.PutAsync("p/session", "1", leased);
        await AwaitEqualAsync();

        Assert.Equal(0, (await RunAsync("--promote")).ExitCode);

        Assert.Contains("was promoted", (await mirror.EndAsync()).Error);
        Assert.Contains("was promoted", (await RunAsync("--force")).Error);
        Assert.Equal(["p/detached=1"], await ReadAsync(Destination));
    }

    [Fact]
    public async Task Chain_of_standbys_without_a_prefix_does_not_copy_positions()
    {
        await Task.WhenAll(Third.InitializeAsync(), From.PutAsync("p/a", "1"));
        using var first = LongRun.Start(Source, "make-mirror", Destination.Endpoint, "--standby");
        await first.AwaitAsync(Following);
        using var second = LongRun.Start(Destination, "make-mirror", Third.Endpoint, "--standby");
        await second.AwaitAsync("Compared 1 key ");

        await From.PutAsync("p/b", "2");

        await AwaitEqualAsync(Source, Third);
        Assert.Contains("2 keys", (await Destination.RunAsync("make-mirror", Third.Endpoint, "--verify")).Out);
    }

    [Fact]
    public async Task Users_need_no_permission_outside_the_prefix()
    {
        await From.PutAsync("p/a", "1", new() { TimeToLive = TimeSpan.FromHours(1) });
        foreach (var (node, access) in new[] { (Source, "read"), (Destination, "readwrite") })
        {
            string[] lines =
            [
                "user add root:secret", "user grant-role root root", "user add app:secret", "role add app",
                $"role grant-permission app {access} p/ --prefix", "user grant-role app app", "auth enable",
            ];
            await Assert.AllAsync(lines, async line => Assert.Equal(0, (await node.RunAsync(line.Split())).ExitCode));
        }

        string[] users = ["--user=app:secret", "--dest-user=app:secret"];
        using var mirror = Start(users);

        await mirror.AwaitAsync("Compared 1 key and updated 1");
        Assert.Contains("--dest-user", (await RunAsync(users[0])).Error);
        Assert.Equal(0, (await RunAsync([.. users, "--verify"])).ExitCode);
        Assert.Equal(0, (await RunAsync([.. users, "--promote"])).ExitCode);
    }

    [Fact]
    public async Task Swapped_sides_and_overlapping_prefixes_are_rejected_without_a_write()
    {
        await From.PutAsync("p/a", "1");
        await AssertRejectedAsync("the source has 0", Destination, Source, "--prefix=p/");
        await SyncAsync();

        await AssertRejectedAsync("the source is a standby", Destination, Source, "--prefix=p/");
        await AssertRejectedAsync("overlaps", Source, Destination, "--prefix=p/a", "--force");
        await AssertRejectedAsync("overlaps", Source, Destination, "--force");
        await AssertRejectedAsync("of the prefix 'p/'", Source, Destination, "--prefix=q/", "--dest-prefix=p/");
        await AssertRejectedAsync("its own source", Source, Source, "--prefix=p/", "--no-dest-prefix", "--force");

        static async Task AssertRejectedAsync(string reason, RealNode from, RealNode to, params string[] flags)
        {
            var before = (await to.Client.Kv.GetAsync("p/")).Header.Revision;
            using var mirror = LongRun.Start(from, ["make-mirror", to.Endpoint, "--standby", .. flags]);
            Assert.Contains(reason, (await mirror.EndAsync()).Error);
            Assert.Equal(before, (await to.Client.Kv.GetAsync("p/")).Header.Revision);
        }
    }

    [Fact]
    public async Task Verify_lists_the_differences_and_a_forced_standby_removes_them()
    {
        await Task.WhenAll(FillAsync(From, "p/", 100), FillAsync(To, "p/", 102));
        await Task.WhenAll(To.DeleteAsync("p/0001"), To.PutAsync("p/0002", "other"));

        var run = await RunAsync("--verify");

        Assert.Equal(1, run.ExitCode);
        Assert.Equal(
            "missing or different: 'p/0001'\nmissing or different: 'p/0002'\n"
            + "only in the destination: 'p/0100'\nonly in the destination: 'p/0101'\n",
            run.Out);
        using var mirror = Start("--force");
        await mirror.AwaitAsync("updated 4");
        Assert.Equal(0, (await RunAsync("--verify")).ExitCode);
    }

    [Fact]
    public async Task Verify_fails_for_a_standby_that_is_consistent_but_outdated()
    {
        await SyncAsync();
        await From.PutAsync("p/a", "1");

        Assert.Contains("in 1 key", (await RunAsync("--verify")).Error);
    }
}
