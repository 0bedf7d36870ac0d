namespace Quorate.Node.Tests;

public sealed class BurstTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    [Fact]
    public void Deferred_work_runs_in_order_when_the_outermost_batching_scope_ends()
    {
        var done = new List<string>();
        using (Burst.Begin())
        {
            using (Burst.Begin())
            {
                Burst.Defer(new Work(() => Burst.Defer(new Work(() => done.Add("write")))));
                Burst.Defer(new Work(() => done.Add("answer")));
            }

            Assert.Empty(done);
        }

        Assert.Equal(["answer", "write"], done);
        Assert.False(Burst.IsOpen);
    }

    [Fact]
    public void Requests_posted_in_one_batching_scope_are_processed_together()
    {
        var (posted, turns) = (0, new List<int>());
        var pump = new SharedPump("test", _ => Turn(), fault => throw fault);

        using (Burst.Begin())
        {
            for (var i = 0; i < 3; i++)
            {
                posted++;
                pump.Signal(mayPumpHere: true);
            }
        }

        Assert.Equal(3, turns[0]);

        int Turn()
        {
            turns.Add(posted);
            return 0;
        }
    }

    [Fact]
    public void TakeTurn_hands_the_deferred_SharedPump_to_the_caller_instead_of_running_it()
    {
        var done = new List<string>();
        var pump = new SharedPump("test", _ => throw new InvalidOperationException("It ran."), fault => throw fault);
        IThreadPoolWorkItem? turn;

        using (var burst = Burst.Begin())
        {
            Burst.Defer(new Work(() => done.Add("first")));
            pump.Signal(mayPumpHere: true);
            Burst.Defer(new Work(() => done.Add("second")));
            turn = burst.TakeTurn();
        }

        Assert.Same(pump, turn);
        Assert.Equal(["first", "second"], done);
    }

    [Theory]
    [InlineData(5)]
    [InlineData(1000)]
    public async Task Caller_resumes_in_a_batching_scope_only_if_it_made_its_request_in_one(int count)
    {
        var pool = new WaiterPool<ReadOutcome>();
        var (completions, told) = (new List<ReadCompletion>(), new List<Task<bool>>());
        for (var i = 0; i < count; i++)
        {
            using var burst = i % 2 == 1 ? Burst.Begin() : default;
            var waiter = pool.Rent();
            completions.Add(new ReadCompletion(waiter, default));
            told.Add(IsToldInBurstAsync(waiter.Task));
        }

        using (Burst.Begin())
        {
            new PoolCompletions(itemsMax: 2).Tell(completions);
        }

        Assert.Equal(Enumerable.Range(0, count).Select(i => i % 2 == 1), await Task.WhenAll(told).WaitAsync(Patience));
    }

    private static async Task<bool> IsToldInBurstAsync(ValueTask<ReadOutcome> outcome)
    {
        await outcome.ConfigureAwait(false);
        return Burst.IsOpen;
    }

    private sealed class Work(Action action) : IThreadPoolWorkItem
    {
        public void Execute() => action();
    }
}
