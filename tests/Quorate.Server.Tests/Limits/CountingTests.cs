using System.Net;
using System.Text;
using Quorate.Mvcc;
using Quorate.Server.Services;

namespace Quorate.Server.Tests.Limits;

/// <summary>The data structures behind user limits and <c>/top</c>, on a manual clock.</summary>
public sealed class CountingTests
{
    private readonly Clock _clock = new();

    [Fact]
    public void Throttle_refills_at_its_rate_and_stores_at_most_one_second_of_tokens()
    {
        var throttle = new Throttle(_clock);

        Assert.Equal([100, 25, 0, 100], [TakeAfter(0), TakeAfter(250), TakeAfter(0), TakeAfter(60_000)]);
        Assert.True(new Throttle(_clock).TryTake(long.MaxValue));

        int TakeAfter(int ms)
        {
            _clock.Ms += ms;
            return Enumerable.Range(0, 1000).Count(_ => throttle.TryTake(100));
        }
    }

    [Fact]
    public void Throttle_delays_a_limited_number_of_calls_by_varied_but_bounded_times()
    {
        var throttle = new Throttle(_clock);

        var delayed = Enumerable.Range(0, 10_000)
            .Count(at => !throttle.DelayAsync(0, TimeSpan.FromMilliseconds(at == 3 ? 10 : 9000)).AsTask().IsCompleted);

        Assert.Equal(4096, delayed);
        Assert.Equal([20, 25, 30, 5], _clock.DelaysMs.Take(4));
        Assert.Equal(Throttle.DelayMsMax, _clock.DelaysMs.Max());
        Assert.InRange(_clock.DelaysMs.CountBy(ms => ms).Max(same => same.Value), 1, 10);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Lease_counts_match_a_model_through_expiries_failures_and_reused_ids(int seed)
    {
        var (random, table, owners) = (new Random(seed), LeaseTable.Empty, new Dictionary<long, string>());
        var counts = new LeaseCounts(() => table, _clock);
        for (var step = 0; step < 5000; step++, _clock.Ms += 10)
        {
            var (user, id) = ($"u{random.Next(3)}", random.Next(1, 40));
            if (owners.Remove(id))
            {
                table = table.Without(new Lease(id, 1, 0));
                continue;
            }

            counts.Sweep(user);
            var held = owners.Values.Count(owner => owner == user);
            Assert.Equal((held, held < 5), ((int)counts.Of(user), counts.TryBegin(user, max: 5)));
            if (held < 5)
            {
                var (isApplied, isUnknown) = (random.Next(4) > 0, random.Next(4) == 0);
                if (isUnknown)
                {
                    // Simulate a lease grant with an unknown outcome. SweepAll does not find the lease yet. If the
                    // grant is applied below, the lease must still count toward the user's limit.
                    counts.SweepAll();
                    counts.End(user, id, TimeSpan.FromMilliseconds(5));
                    _clock.Ms++;
                    counts.SweepAll();
                }

                table = isApplied && owners.TryAdd(id, user) ? table.With(new Lease(id, 1, 0)) : table;
                _ = isUnknown || counts.End(user, isApplied ? id : 0);
            }
        }
    }

    [Fact]
    public void Ended_leases_do_not_accumulate_in_the_count_of_a_user_who_has_no_lease_limit()
    {
        var counts = new LeaseCounts(() => LeaseTable.Empty, _clock);

        for (var id = 1; id < 10_000; id++, _clock.Ms++)
        {
            if (counts.TryBegin("a", max: 0) && counts.End("a", id))
            {
                counts.SweepAll();
            }
        }

        Assert.InRange(counts.Of("a"), 1, 2 * LeaseCounts.CheapLeasesMax);
    }

    [Fact]
    public void Heavy_hitters_are_detected_even_if_they_appear_after_many_rarely_used_keys()
    {
        var table = new HeavyHitters<int>();
        for (var light = 0; light < 100_000; light++)
        {
            table.Add(light, new Cost(Requests: 1));
            if (light >= 50_000 && light % 10 == 0)
            {
                table.Add(-1, new Cost(Requests: 1));
            }

            if (light == 50_000)
            {
                table.Add(-2, new Cost(1, Bytes: 5_000_000));
                table.Add(-3, new Cost(1, Time: TimeSpan.FromSeconds(5)));
            }
        }

        Assert.InRange(table.Entries.Single(entry => entry.Key == -1).Load.Requests, 4900, 5000);
        Assert.Equal(-2, table.Entries.MaxBy(entry => entry.Load.Bytes).Key);
        Assert.Equal(-3, table.Entries.MaxBy(entry => entry.Load.Time).Key);
    }

    [Theory]
    [InlineData("/registry/pods/default/a", "/registry/ /registry/pods/")]
    [InlineData("/app/key", "/app/")]
    [InlineData("cache:user:7", "cache: cache:user:")]
    [InlineData("flat", "flat")]
    [InlineData("\0", "*")]
    public void Request_counts_toward_the_load_of_the_top_two_path_prefixes_of_its_key(string key, string prefixes)
    {
        var tracker = new LoadTracker(_clock);

        tracker.Record(CallerOf(key), new Cost(Requests: 1));

        var names = tracker.Read().Where(row => row.Group == LoadGroup.Prefixes).Select(row => row.Name);
        Assert.Equal(prefixes.Split(' '), names.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Load_tracker_reports_steady_load_and_forgets_callers_that_become_idle()
    {
        var (tracker, caller) = (new LoadTracker(_clock), CallerOf("k"));

        for (; _clock.Ms < 31_000; _clock.Ms += 10)
        {
            tracker.Record(caller, new Cost(Requests: 2));
        }

        Assert.Equal(2000, tracker.Read().Where(row => row.Name == "192.0.2.1").Sum(row => row.Load.Requests));
        _clock.Ms += 12_000;
        Assert.Empty(tracker.Read());
    }

    [Fact]
    public void LoadTracker_Record_allocates_only_during_warm_up()
    {
        var tracker = new LoadTracker(_clock);
        var callers = Enumerable.Range(0, 2000).Select(at => CallerOf($"/a/{at}/{new string('k', 100)}")).ToList();

        var allocating = callers.Count(caller =>
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            tracker.Record(caller, new Cost(Requests: 1));
            return GC.GetAllocatedBytesForCurrentThread() > before;
        });

        // Allow for one-time allocations: the tracker's per-CPU shards and the runtime's comparers are created on first
        // use.
        Assert.InRange(allocating, 1, 32);
    }

    private static Caller CallerOf(string key)
    {
        var caller = new Caller(new Credentials(IPAddress.Parse("::ffff:192.0.2.1"))) { User = "alice" };
        caller.Usage.OnKeys(new KeySpan(Encoding.UTF8.GetBytes(key), new byte[1]));
        return caller;
    }

    // A manual clock whose timers never fire.
    private sealed class Clock : TimeProvider
    {
        public long Ms { get; set; }

        public List<int> DelaysMs { get; } = [];

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => Ms;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            DelaysMs.Add((int)dueTime.TotalMilliseconds);
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }
    }
}
