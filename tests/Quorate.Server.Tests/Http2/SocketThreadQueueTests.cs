using Quorate.Node;

namespace Quorate.Server.Tests.Http2;

public sealed class SocketThreadQueueTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Work_queued_from_several_threads_runs_without_a_lost_wakeup()
    {
        using var queue = new SocketThreadQueue();

        // Each sender waits for its work item to run, so that its next item cannot mask a lost wakeup.
        var senders = Enumerable.Range(0, 3).Select(_ => Task.Run(async () =>
        {
            for (var sent = 0; sent < 300; sent++)
            {
                Assert.True(await RunAsync(queue));
            }
        }));

        await Task.WhenAll(senders).WaitAsync(Timeout);
    }

    [Fact]
    public async Task Work_that_throws_does_not_stop_the_queue()
    {
        using var queue = new SocketThreadQueue();

        await RunAsync(queue, throws: true).WaitAsync(Timeout);

        Assert.True(await RunAsync(queue).WaitAsync(Timeout));
    }

    private static Task<bool> RunAsync(SocketThreadQueue queue, bool throws = false)
    {
        var work = new Work(throws);
        queue.Enqueue(work);
        return work.Task;
    }

    private sealed class Work(bool throws)
        : TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously), IThreadPoolWorkItem
    {
        public void Execute()
        {
            SetResult(Burst.IsOpen);
            if (throws)
            {
                throw new InvalidOperationException();
            }
        }
    }
}
