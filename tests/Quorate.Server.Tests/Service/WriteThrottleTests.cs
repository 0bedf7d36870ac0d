using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Quorate.Server.Services;
using Quorate.Server.Tests.Http;

namespace Quorate.Server.Tests.Service;

public sealed class WriteThrottleTests
{
    private const int BoundBytes = 100;

    // The model is a queue. Sizes may exceed the bound.
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Writes_start_in_order_and_only_below_the_bound(int seed)
    {
        var random = new Random(seed);
        using var member = new FakeMember();
        var time = TimeProvider.System;
        var throttle = new WriteThrottle(
            static bytes => bytes < BoundBytes, new Attempts(member, time, default), time, NullLogger.Instance);
        var options = new CallOptions(Deadline.After(time, TimeSpan.FromMinutes(5)), Caller.Node);
        Assert.True(throttle.TryEnter(BoundBytes));
        var inFlight = new Queue<long>([BoundBytes]);
        var waiting = new Queue<(long Bytes, Task<bool> Entered)>(
            Enumerable.Range(0, 30).Select(_ => random.NextInt64(1, 2 * BoundBytes))
                .Select(bytes => (bytes, throttle.EnterAsync(bytes, options))));

        while (waiting.Count > 0)
        {
            Assert.False(throttle.TryEnter(1));
            Assert.DoesNotContain(waiting, static write => write.Entered.IsCompleted);

            throttle.Exit(inFlight.Dequeue());
            while (inFlight.Sum() < BoundBytes && waiting.TryDequeue(out var next))
            {
                Assert.True(await next.Entered);
                inFlight.Enqueue(next.Bytes);
            }
        }

        throttle.Exit(inFlight.Sum());
        Assert.True(throttle.TryEnter(1));
    }

    [Fact]
    public async Task A_write_that_gives_up_takes_no_memory_and_does_not_block_later_ones()
    {
        using var member = new FakeMember();
        using var gone = new CancellationTokenSource();
        var time = TimeProvider.System;
        var throttle = new WriteThrottle(
            static bytes => bytes == 0, new Attempts(member, time, default), time, NullLogger.Instance);
        var patient = new CallOptions(Deadline.After(time, TimeSpan.FromMinutes(5)), Caller.Node);
        var hasty = patient with { Deadline = Deadline.After(time, TimeSpan.FromMilliseconds(20)) };
        Assert.True(throttle.TryEnter(1));

        var cancelled = throttle.EnterAsync(1, patient with { CallerGone = gone.Token });
        var late = throttle.EnterAsync(1, hasty);
        var last = throttle.EnterAsync(1, patient);
        Assert.False(await late);
        await gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        throttle.Exit(1);

        Assert.True(await last);
    }

    // The first write checks again only after the clock has advanced, which leaves the last time to overtake it.
    [Fact]
    public async Task A_write_that_gives_up_does_not_let_later_ones_overtake_earlier_ones()
    {
        using var member = new FakeMember();
        using var gone = new CancellationTokenSource();
        var time = new FakeTimeProvider();
        var throttle = new WriteThrottle(
            static bytes => bytes == 0, new Attempts(member, time, default), time, NullLogger.Instance);
        var options = new CallOptions(Deadline.After(time, TimeSpan.FromDays(1)), Caller.Node);
        Assert.True(throttle.TryEnter(1));
        var first = throttle.EnterAsync(1, options);
        var cancelled = throttle.EnterAsync(1, options with { CallerGone = gone.Token });
        var last = throttle.EnterAsync(1, options);
        throttle.Exit(1);

        await gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);

        await Wait.UntilAsync(() =>
        {
            time.Advance(TimeSpan.FromMilliseconds(1));
            return first.IsCompleted || last.IsCompleted;
        });
        Assert.Equal((true, false), (first.IsCompleted, last.IsCompleted));
    }
}
