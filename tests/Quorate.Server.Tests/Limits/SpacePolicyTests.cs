using System.Text;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Tests.Limits;

/// <summary>
/// The rules of docs/adr/0049-space-policy.md. The store's quota is 100 units, each value takes one unit, and the
/// prefix <c>cache/</c> is limited to two.
/// </summary>
public sealed class SpacePolicyTests : IApplySink, IDisposable
{
    private const int Unit = 10_000, Quota = 100 * Unit;

    private readonly StateMachine _store = new(new StateMachineOptions());
    private SpaceLimits _limits = new(Quota, CompactsEarly: true);

    public SpacePolicyTests()
    {
        Apply(new FeatureLevelCommand(FeatureLevels.Latest));
        Apply(PolicyCommand.ForPrefix(Bytes("cache/"), maxBytes: 2 * Unit));
    }

    public void Dispose() => _store.Dispose();

    void IApplySink.Completed(int ordinal, ApplyResult result) => Assert.Equal(ApplyError.None, result.Error);

    [Theory]
    [InlineData(77, 8, 0, "")]
    [InlineData(90, 8, 0, "")]
    [InlineData(60, 39, 2, "all: 7 for Quota")]
    [InlineData(98, 1, 5, "")]
    public void Waiting_write_that_then_fits_frees_its_need_and_at_most_a_step_more(
        int live, int history, int write, string expected)
    {
        Fill("data/", live);
        Overwrite("data/0", history);

        Assert.Equal(expected, Decide(usage => usage with
        {
            Leads = false,
            Waiting = [new(null, Resource.Quota, Math.Max(1, write * Unit))],
        }));
    }

    [Theory]
    [InlineData(1, 68, "")]
    [InlineData(1, 71, "all: 35 for Quota")]
    [InlineData(77, 6, "")]
    [InlineData(77, 9, "all: 2 for Quota")]
    public void Quota_takes_the_older_half_from_its_mark_but_leaves_a_small_history(
        int live, int history, string expected)
    {
        Fill("data/", live);
        Overwrite("data/0", history);

        Assert.Equal(expected, Decide(static usage => usage));
    }

    [Theory]
    [InlineData("delete", "all: 2 for Quota")]
    [InlineData("pin", "all: 2 for Quota")]
    [InlineData("retention", "")]
    public void Precaution_stops_at_a_mass_delete_at_a_pin_and_for_a_set_retention(string obstacle, string expected)
    {
        _limits = _limits with { CompactsEarly = obstacle != "retention" };
        Fill("orders/", 8);
        Overwrite("data/0", 3);
        Apply(obstacle == "pin"
            ? new ClaimCommand(1, Revision.None, 9000, "", [])
            : new DeleteRangeCommand(Bytes("orders/"), Bytes("orders0")));
        Overwrite("data/0", 85);

        Assert.Equal(expected, Decide(static usage => usage));
    }

    [Theory]
    [InlineData(2, true, "all: 38 for Quota")]
    [InlineData(4, true, "all: 2 for Quota")]
    [InlineData(8, true, "all: 2 for Quota")]
    [InlineData(8, false, "all: 2 for Disk")]
    public void Precaution_keeps_many_keys_that_were_deleted_one_by_one_beside_overwrites(
        int keys, bool leads, string expected)
    {
        Fill("orders/", keys);
        Overwrite("data/0", 3);
        foreach (var key in Enumerable.Range(0, keys))
        {
            Apply(new DeleteRangeCommand(Bytes($"orders/{key}")));
            Overwrite("data/0", 1);
        }

        Overwrite("data/0", 71);
        var disk = leads ? null : new DiskUsage(300 * Unit, FreeBytes: 0, 100 * Unit);

        Assert.Equal(expected, Decide(usage => usage with { Leads = leads, Disk = disk }));
    }

    [Theory]
    [InlineData(1, "all: 10 for Quota")]
    [InlineData(15, "")]
    public void Precaution_keeps_deletes_beside_as_many_new_keys_but_passes_a_short_queue(int length, string expected)
    {
        Fill("data/", 58 - length);
        Fill("queue/", length);
        foreach (var key in Enumerable.Range(0, 20))
        {
            Apply(new DeleteRangeCommand(Bytes($"queue/{key}")));
            Overwrite($"queue/{key + length}", count: 1);
        }

        Assert.Equal(expected, Decide(static usage => usage));
    }

    [Fact]
    public void Precaution_passes_an_old_small_delete_but_not_the_start_of_one_that_may_grow()
    {
        Overwrite("tiny", count: 1, valueBytes: 0);
        Apply(new DeleteRangeCommand(Bytes("tiny")));
        Fill("data/", 60);
        Overwrite("data/0", 2);
        Apply(new DeleteRangeCommand(Bytes("data/10"), Bytes("data/13")));
        Overwrite("data/0", 12);

        Assert.Equal("all: 2 for Quota", Decide(static usage => usage));
    }

    [Fact]
    public void Locks_that_come_and_go_do_not_stop_the_precaution()
    {
        var name = new string('k', Unit / 2);
        Overwrite($"second/{name}", count: 1, valueBytes: 0);
        for (var left = 75; left > 0; left--)
        {
            Overwrite($"first/{name}", count: 1, valueBytes: 0);
            Apply(new DeleteRangeCommand(Bytes("first/"), Bytes("second0")));
        }

        Assert.Equal("all: 0 for Quota", Decide(static usage => usage));
    }

    [Fact]
    public void Mass_delete_begins_where_an_undo_would_first_restore_more_than_the_limit()
    {
        var keyBytes = 2 * Mvcc.Record.CostOf(keyLength: 2, valueLength: 0);
        var random = new Random(1);
        Dictionary<int, long> live = [];
        List<(long Created, long Deleted)> gone = [];
        for (var left = 500; left > 0; left--)
        {
            var key = random.Next(10, 50);
            if (random.Next(2) == 0 && live.Remove(key, out var created))
            {
                Apply(new DeleteRangeCommand(Bytes($"{key}")));
                gone.Add((created, _store.CurrentRevision.Value));
            }
            else
            {
                Overwrite($"{key}", count: 1, valueBytes: 0);
                live.TryAdd(key, _store.CurrentRevision.Value);
            }
        }

        using var view = _store.OpenView();
        foreach (var keys in Enumerable.Range(0, 40))
        {
            var upTo = random.Next(500);
            var expected = gone.Select(static one => (long?)one.Deleted).FirstOrDefault(
                at => at <= upTo && gone.Count(one => one.Created < at && one.Deleted >= at) > keys);
            Assert.Equal(expected, MassDeletes.FindStart(view, from: 1, upTo, keys * keyBytes, static _ => true));
        }
    }

    [Fact]
    public void History_that_a_policy_or_a_set_retention_keeps_counts_toward_the_warning()
    {
        Apply(PolicyCommand.ForPrefix(Bytes("kept/"), keepHistorySeconds: 3600));
        Overwrite("kept/0", 20);
        Overwrite("data/0", 11);

        Assert.InRange(SpacePolicy.SurelyFreeable(Budget().Root, _limits), 9 * Unit, 10 * Unit);
        Assert.Equal(0, SpacePolicy.SurelyFreeable(Budget().Root, _limits with { CompactsEarly = false }));
    }

    [Fact]
    public void Precaution_for_a_tenant_stops_at_a_pin()
    {
        Fill("data/", 55);
        Apply(new ClaimCommand(1, Revision.None, 9000, "", []));
        Overwrite("cache/0", 21);

        Assert.Equal("", Decide(static usage => usage));
    }

    [Theory]
    [InlineData(false, "cache/: 11 for Quota")]
    [InlineData(true, "")]
    public void Tenant_within_its_limit_pays_for_a_precaution_but_keeps_its_mass_delete(bool deletes, string expected)
    {
        Apply(PolicyCommand.ForPrefix(Bytes("cache/"), maxBytes: 30 * Unit));
        Fill("data/", 55);
        Overwrite("data/0", 3);
        if (deletes)
        {
            Fill("cache/", 20);
            Apply(new DeleteRangeCommand(Bytes("cache/"), Bytes("cache0")));
        }
        else
        {
            Overwrite("cache/0", 21);
        }

        Assert.Equal(expected, Decide(static usage => usage));
    }

    // The disk has 200 units, and the member is a follower. The other members have enough space.
    [Theory]
    [InlineData(41, 81, "")]
    [InlineData(41, 79, "all: 20 for Disk")]
    [InlineData(12, 0, "")]
    public void Disk_takes_the_older_half_from_its_mark_but_never_a_small_history(
        int history, int headroom, string expected)
    {
        Overwrite("data/0", history + 1);
        var disk = new DiskUsage(200 * Unit, FreeBytes: 0, headroom * Unit);

        Assert.Equal(expected, Decide(usage => usage with { Leads = false, Disk = disk }));
    }

    [Theory]
    [InlineData(50, "")]
    [InlineData(10, "all: 30 for Disk")]
    public void Disk_takes_a_mass_delete_only_when_it_is_about_to_run_out(int headroom, string expected)
    {
        Fill("orders/", 30);
        Apply(new DeleteRangeCommand(Bytes("orders/"), Bytes("orders0")));

        Assert.Equal(expected, Decide(usage => usage with { Disk = new(200 * Unit, FreeBytes: 0, headroom * Unit) }));
    }

    // This member is below its reserve.
    [Theory]
    [InlineData(1, 50, 500, "")]
    [InlineData(30, 50, 500, "")]
    [InlineData(1, 10, 500, "all: 30 for Disk")]
    [InlineData(1, 50, 0, "all: 30 for Disk")]
    public void Disk_below_its_reserve_takes_a_mass_delete_only_if_it_is_nearly_full_or_puts_would_stop(
        int requests, int usable, int majorityHeadroom, string expected)
    {
        Fill("orders/", 30);
        foreach (var key in Enumerable.Range(0, requests - 1))
        {
            Apply(new DeleteRangeCommand(Bytes($"orders/{key}")));
        }

        Apply(new DeleteRangeCommand(Bytes("orders/"), Bytes("orders0")));
        _limits = _limits with { DiskBytes = Budget().Root.SizeBytes + (majorityHeadroom * Unit) };
        var disk = new DiskUsage(200 * Unit, usable * Unit, HeadroomBytes: 0) { UsableBytes = usable * Unit };

        Assert.Equal(expected, Decide(usage => usage with { Leads = false, Disk = disk }));
    }

    [Theory]
    [InlineData(500, "")]
    [InlineData(0, "all: 6 for Disk")]
    public void Small_history_on_a_full_disk_goes_only_if_a_majority_lacks_space(int majorityHeadroom, string expected)
    {
        Overwrite("data/0", 13);
        _limits = _limits with { DiskBytes = Budget().Root.SizeBytes + (majorityHeadroom * Unit) };
        var disk = new DiskUsage(400 * Unit, FreeBytes: 0, HeadroomBytes: 0);

        Assert.Equal(expected, Decide(usage => usage with { Leads = false, Disk = disk }));
    }

    [Fact]
    public void Large_delete_is_not_discarded_while_older_history_is_enough()
    {
        Fill("data/", 66);
        Overwrite("data/0", 2);
        Fill("orders/", 30);
        Apply(new DeleteRangeCommand(Bytes("orders/"), Bytes("orders0")));

        var decided = Decide(usage => usage with { Waiting = [new(null, Resource.Quota, 3 * Unit)] });

        Assert.Equal("all: 2 for Quota", decided);
    }

    [Theory]
    [InlineData(true, "cache/: 12 for Quota")]
    [InlineData(false, "")]
    public void Tenant_beyond_its_share_pays_unless_the_retention_is_set(bool isDefault, string expected)
    {
        _limits = _limits with { CompactsEarly = isDefault };
        Overwrite("data/0", 3);
        Overwrite("cache/0", 47);
        var write = new SpaceRequest(_store.Board.Current.Tables.Policies.Prefixes[0], Resource.Quota, Unit);

        Assert.Equal(expected, Decide(usage => usage with { Waiting = [write] }));
        Assert.Equal(isDefault ? SpaceVerdict.Wait : SpaceVerdict.Reject, SpacePolicy.Admit(Budget(), write));
    }

    [Fact]
    public void Tenant_with_surplus_history_pays_when_the_store_is_full()
    {
        Overwrite("data/0", 10);
        Overwrite("cache/0", 30);
        Fill("data/", 58);

        Assert.StartsWith("cache/:", Decide(usage => usage with { Waiting = [new(null, Resource.Quota, 3 * Unit)] }));
    }

    [Fact]
    public void Share_follows_the_memory_if_that_is_scarcer()
    {
        _limits = _limits with { MemoryBytes = 20 * Unit };
        Overwrite("cache/" + new string('k', Unit), count: 10, valueBytes: 0);

        Assert.InRange(Budget().Storage.FreeBytesOf(0), 20 * Unit, Quota);
        Assert.InRange(Budget().Memory.FreeBytesOf(0), long.MinValue, Unit);
    }

    [Theory]
    [InlineData(46, 100, "")]
    [InlineData(47, 100, "all: 0 for Memory")]
    [InlineData(55, 1, "")]
    [InlineData(55, 100, "all: 0 for Memory")]
    [InlineData(95, 1, "all: 0 for Memory")]
    public void Memory_takes_small_revisions_from_nearly_half_of_its_limit_and_a_large_one_only_near_the_alarm(
        int percent, int deletes, string expected)
    {
        foreach (var key in Enumerable.Range(100, 100))
        {
            Apply(new PutCommand(Bytes($"data/{key}"), default));
        }

        foreach (var key in Enumerable.Range(100, deletes))
        {
            Apply(new DeleteRangeCommand(Bytes($"data/{key}"), deletes == 1 ? Bytes("data0") : default));
        }

        Assert.Equal(expected, Decide(usage => usage with { MemoryBytes = percent * 200, MemoryLimitBytes = 20_000 }));
    }

    [Fact]
    public void Leases_count_toward_memory_and_request_ids_do_not()
    {
        var before = Budget().Root.Tables.MemoryBytes;

        Apply(new PutCommand(Bytes("k"), default), new CommandHead(Session: 1, Request: 1));
        Assert.Single(Budget().Root.Tables.Sessions.Indexes);
        Assert.Equal(before, Budget().Root.Tables.MemoryBytes);

        Apply(new LeaseGrantCommand(1, TimeToLive: 60));
        Assert.InRange(Budget().Root.Tables.MemoryBytes - before, 100, 1000);
    }

    [Fact]
    public void Memory_takes_the_older_half_of_the_history()
    {
        Overwrite("data/0", count: 101, valueBytes: 1);

        var decided = Decide(usage => usage with { MemoryBytes = 11_000, MemoryLimitBytes = 20_000 });

        Assert.Equal("all: 50 for Memory", decided);
    }

    [Theory]
    [InlineData(0, 900, 900, 900)]
    [InlineData(0, 5, 900, 5)]
    [InlineData(5, 900, -1, 5)]
    public void Disk_space_is_what_a_majority_has(long first, long second, long third, long expected)
    {
        long[] headroom = [first, second, third];
        var cluster = new ClusterVitals(Config, [.. headroom.Index().Where(static one => one.Item >= 0)
            .Select(static one => new Vitals { Member = new((ulong)one.Index + 1), DiskHeadroomBytes = one.Item })]);

        Assert.Equal(expected, cluster.FindDiskHeadroom(trustsAbsent: false));
        Assert.Equal(third < 0 ? 900 : expected, cluster.FindDiskHeadroom(trustsAbsent: true));
    }

    [Theory]
    [InlineData(true, 3, 0, false, "")]
    [InlineData(true, 3, 0, true, "all: 3")]
    [InlineData(true, 10, 0, false, "all: 4")]
    [InlineData(true, 3, 20, false, "cache/: 20")]
    [InlineData(false, 3, 0, false, "all: 3")]
    public void Default_retention_keeps_a_small_history_for_a_week(
        bool isDefault, int history, int ofTenant, bool isWeekOld, string expected)
    {
        _limits = _limits with { CompactsEarly = isDefault };
        Overwrite("data/0", history + 1);
        Overwrite("cache/0", ofTenant + 1);
        var now = _store.CurrentRevision.Value;

        Assert.Equal(expected, Decide(usage => usage with
        {
            ExpiredRevision = now,
            IsNewlyExpired = true,
            LongExpiredRevision = isWeekOld ? now : 0,
        }));
    }

    [Theory]
    [InlineData(5, "all: 1")]
    [InlineData(40, "all: 41")]
    public void Automatic_compaction_stops_at_a_revision_pinned_by_a_transaction_unless_space_is_scarce(
        int later, string expected)
    {
        _limits = _limits with { CompactsEarly = false };
        Overwrite("data/0", 2);
        Apply(new ClaimCommand(1, Revision.None, 9000, "", []));
        Overwrite("data/0", later);

        Assert.Equal(expected, Decide(usage => usage with { ExpiredRevision = _store.CurrentRevision.Value }));
    }

    private static ClusterConfig Config => new([new(1), new(2), new(3)], [], []);

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private SpaceBudget Budget() => new(_store.Board.Current, _limits);

    // Describes the compactions that the policy decides, with the number of units that they free.
    private string Decide(Func<SpaceUsage, SpaceUsage> measure)
    {
        var cluster = new ClusterVitals(Config, [new Vitals { Member = new(1), QuotaBytes = Quota }]);
        var actions = SpacePolicy.Decide(measure(new SpaceUsage(Budget(), cluster, new(1)) { Leads = true }));
        using var view = _store.OpenView();
        return string.Join(", ", actions.Select(action => action switch
        {
            SpaceAction.Compact compact => Describe(compact, view),
            _ => $"{action}",
        }).OfType<string>().Distinct());
    }

    private static string? Describe(SpaceAction.Compact compact, ReadView view)
    {
        if (CompactionSearch.Find(view, compact.Account, compact.UpTo, compact.Amount) is not { } revision)
        {
            return null;
        }

        var freed = view.History.Changes(0, revision + 1)
            .Where(change => compact.Account < 0 || change.Key.StartsWith("cache/"u8))
            .Count(static change => change.Before?.ValueLength > 0);
        var cause = compact.Cause is null ? "" : $" for {compact.Cause.Resource}";
        return $"{(compact.Account < 0 ? "all" : "cache/")}: {freed}{cause}";
    }

    private void Fill(string prefix, int keys)
    {
        foreach (var key in Enumerable.Range(0, keys))
        {
            Overwrite($"{prefix}{key}", count: 1);
        }
    }

    private void Overwrite(string key, int count, int valueBytes = Unit - 96)
    {
        for (; count > 0; count--)
        {
            Apply(new PutCommand(Bytes(key), new byte[valueBytes]));
        }
    }

    private void Apply(Command command, CommandHead head = default) => _store.ApplyBatch(
        [new(new(1, _store.Applied.Index + 1), CommittedKind.Command, CommandCodec.ToBytes(command, head), true)],
        this);
}
