namespace Quorate.Node.Tests;

public sealed class SharedPumpTests
{
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(30);

    [Fact]
    public void Idle_work_loop_runs_inline_on_the_thread_that_signals_it()
    {
        var worked = new List<int>();
        var work = 1;
        var pump = new SharedPump("test", Pump, static fault => throw fault);

        pump.Signal(mayPumpHere: true);

        Assert.Equal([Environment.CurrentManagedThreadId], worked);

        int Pump(int max)
        {
            if (work == 0)
            {
                return 0;
            }

            worked.Add(Environment.CurrentManagedThreadId);
            return work--;
        }
    }

    [Fact]
    public void Work_runs_on_the_dedicated_thread_if_the_caller_disallows_inline_execution()
    {
        using var pumped = new ManualResetEventSlim();
        var by = 0;
        var pump = new SharedPump("test", Pump, static fault => throw fault);
        pump.Start();
        Assert.True(pumped.Wait(_patience));
        pumped.Reset();

        pump.Signal(mayPumpHere: false);

        Assert.True(pumped.Wait(_patience));
        pump.Stop();
        Assert.NotEqual(Environment.CurrentManagedThreadId, by);

        int Pump(int max)
        {
            by = Environment.CurrentManagedThreadId;
            pumped.Set();
            return 0;
        }
    }

    [Fact]
    public void Concurrently_signaled_work_is_all_processed_by_one_thread_at_a_time()
    {
        const int Callers = 4;
        const int Each = 20_000;
        var (asked, done, inside, most) = (0, 0, 0, 0);
        var pump = new SharedPump("test", Pump, static fault => throw fault);
        pump.Start();
        var callers = Enumerable.Range(0, Callers).Select(caller => new Thread(() => Call(caller))).ToList();

        callers.ForEach(static caller => caller.Start());
        callers.ForEach(static caller => caller.Join());

        Assert.True(SpinWait.SpinUntil(() => Volatile.Read(ref done) == Callers * Each, _patience), $"{done} done");
        pump.Stop();
        Assert.Equal(1, most);

        void Call(int caller)
        {
            for (var i = 0; i < Each; i++)
            {
                Interlocked.Increment(ref asked);
                pump.Signal(mayPumpHere: (i + caller) % 3 != 0);
            }
        }

        int Pump(int max)
        {
            most = Math.Max(most, Interlocked.Increment(ref inside));
            var found = Math.Min(max, Volatile.Read(ref asked) - done);
            done += found;
            Interlocked.Decrement(ref inside);
            return found;
        }
    }

    [Fact]
    public void Stop_waits_for_running_work_and_prevents_further_runs()
    {
        using var entered = new ManualResetEventSlim();
        using var go = new ManualResetEventSlim();
        var pumps = 0;
        var pump = new SharedPump("test", Pump, static fault => throw fault);
        var caller = new Thread(() => pump.Signal(mayPumpHere: true));
        caller.Start();
        Assert.True(entered.Wait(_patience));
        var stop = new Thread(pump.Stop);
        stop.Start();

        Assert.False(stop.Join(TimeSpan.FromMilliseconds(50)));
        go.Set();

        Assert.True(stop.Join(_patience));
        var before = pumps;
        pump.Signal(mayPumpHere: true);
        Assert.Equal(before, pumps);

        int Pump(int max)
        {
            pumps++;
            entered.Set();
            go.Wait();
            return 0;
        }
    }

    [Fact]
    public void Exception_during_an_inline_run_goes_to_the_failure_callback_and_not_to_the_caller()
    {
        var told = new List<Exception>();
        var fault = new InvalidOperationException("broken");
        var pump = new SharedPump("test", _ => throw fault, told.Add);

        pump.Signal(mayPumpHere: true);

        Assert.Equal([fault], told);
        pump.Stop();
    }
}
