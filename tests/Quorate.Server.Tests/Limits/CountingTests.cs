using System.Net;
using System.Text;
using Quorate.Mvcc;
using Quorate.Server.Services;

namespace Quorate.Server.Tests.Limits;

/// <summary>The data structures behind user limits and <c>/top</c>, on a fake clock.</summary>
public sealed class CountingTests
{
    private readonly FakeTimeProvider _clock = new();

    [Fact]
    public void Throttle_refills_at_its_rate_and_stores_at_most_one_second_of_tokens()
    {
        var throttle = new Throttle(_clock);

        Assert.Equal([100, 25, 0, 100], [TakeAfter(0), TakeAfter(250), TakeAfter(0), TakeAfter(60_000)]);
        Assert.True(new Throttle(_clock).TryTake(long.MaxValue));

        int TakeAfter(int ms)
        {
            Advance(ms);
            return Enumerable.Range(0, 1000).Count(_ => throttle.TryTake(100));
        }
    }

    [Fact]
    public async Task Throttle_delays_a_limited_number_of_calls_by_varied_but_bounded_times()
    {
        var throttle = new Throttle(_clock);

        // Without a synchronization context, each call resumes inside Advance, and so measures its exact delay.
        var delaysMs = await Task.Run(async () =>
        {
            var calls = Enumerable.Range(0, 10_000)
                .Select(at => throttle.DelayAsync(0, TimeSpan.FromMilliseconds(at == 3 ? 10 : 9000)).AsTask())
                .Where(static call => !call.IsCompleted).ToList();
            for (var ms = 0; ms < Throttle.DelayMsMax; ms++)
            {
                Advance(1);
            }

            Assert.All(calls, static call => Assert.True(call.IsCompleted));
            return Array.ConvertAll(await Task.WhenAll(calls), static delay => (int)delay.TotalMilliseconds);
        });

        Assert.Equal(4096, delaysMs.Length);
        Assert.Equal([20, 25, 30, 5], delaysMs.Take(4));
        Assert.Equal(Throttle.DelayMsMax, delaysMs.Max());
        Assert.InRange(delaysMs.CountBy(ms => ms).Max(same => same.Value), 1, 10);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Lease_counts_match_a_model_through_expiries_failures_and_reused_ids(int seed)
    {
        var (random, table, owners) = (new Random(seed), LeaseTable.Empty, new Dictionary<long, string>());
        var counts = new LeaseCounts(() => table, _clock);
        for (var step = 0; step < 5000; step++, Advance(10))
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
                    Advance(1);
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

        for (var id = 1; id < 10_000; id++, Advance(1))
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

        for (var ms = 0; ms < 31_000; ms += 10, Advance(10))
        {
            tracker.Record(caller, new Cost(Requests: 2));
        }

        Assert.Equal(2000, tracker.Read().Where(row => row.Name == "192.0.2.1").Sum(row => row.Load.Requests));
        Advance(12_000);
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

    private void Advance(int ms) => _clock.Advance(TimeSpan.FromMilliseconds(ms));

    private static Caller CallerOf(string key)
    {
        var caller = new Caller(new Credentials(IPAddress.Parse("::ffff:192.0.2.1"))) { User = "alice" };
        caller.Usage.OnKeys(new KeySpan(Encoding.UTF8.GetBytes(key), new byte[1]));
        return caller;
    }
}
