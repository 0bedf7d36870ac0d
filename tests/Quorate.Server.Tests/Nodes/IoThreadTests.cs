using System.IO.Pipelines;

namespace Quorate.Server.Tests.Nodes;

/// <summary>Other code stays off the I/O threads, and a blocked I/O thread is reported.</summary>
public sealed class IoThreadTests
{
    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Outgoing_stream_resumes_its_caller_on_the_thread_pool(bool writes, bool fails)
    {
        var pipe = new Pipe(new PipeOptions(
            readerScheduler: PipeScheduler.Inline, writerScheduler: PipeScheduler.Inline, pauseWriterThreshold: 1,
            resumeWriterThreshold: 1, useSynchronizationContext: false));
        await using var stream = new ThreadPoolStream(writes ? pipe.Writer.AsStream() : pipe.Reader.AsStream(), null);
        var pending = writes ? stream.WriteAsync(new byte[2]).AsTask() : stream.ReadAsync(new byte[2]).AsTask();
        var resumed = pending.ContinueWith(
            static done => (done.IsFaulted, Thread.CurrentThread.IsThreadPoolThread), CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        Action<Exception?> complete = writes ? pipe.Reader.Complete : pipe.Writer.Complete;

        new Thread(() => complete(fails ? new IOException() : null)).Start();

        Assert.Equal((fails, true), await resumed);
    }

    [Fact]
    public async Task Outgoing_stream_reports_a_closed_connection_synchronously()
    {
        await using var stream = new ThreadPoolStream(Stream.Null, onProgress: null);

        Assert.True(await Task.Factory.StartNew(
            () => Enumerable.Range(0, 100).All(_ => stream.ReadAsync(new byte[1]).AsTask().IsCompleted),
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(5, 0)]
    public void Blocked_thread_is_reported_once_unless_the_process_was_paused(int secondsPerCheck, int stalls)
    {
        var (log, clock, blocked) = (new TestLog(), new FakeTimeProvider(), new List<IThreadPoolWorkItem>());
        var monitor = new IoThreadMonitor([static probe => probe.Execute(), blocked.Add], log.CreateLogger(), clock);

        for (var check = 0; check < 6; check++)
        {
            clock.Advance(TimeSpan.FromSeconds(secondsPerCheck));
            monitor.Check();
        }

        Assert.Single(blocked).Execute();
        monitor.Check();

        Assert.Equal(stalls, monitor.Stalls);
        Assert.Equal(stalls, log.Lines.Count(static line => line.Contains("blocked for 2000 ms")));
        Assert.Equal(stalls, log.Lines.Count(static line => line.Contains("resumed")));
    }

    [Fact]
    public async Task Blocked_log_sink_loses_messages_but_does_not_block_the_caller()
    {
        var released = new TaskCompletionSource();
        var log = new TestLog(onRecord: _ => released.Task.Wait());
        using var loggers = new QueuedLoggers(log);
        var logger = loggers.CreateLogger("test");

        await Task.Run(() => Enumerable.Range(1, QueuedLoggers.QueuedMax + 7).ToList()
            .ForEach(number => logger.Joined($"{number}"))).WaitAsync(TimeSpan.FromMinutes(1));
        released.SetResult();

        await log.AwaitAsync($"\"{QueuedLoggers.QueuedMax}\"");
        await log.AwaitAsync("Dropped 7 log messages");
        Assert.Equal(QueuedLoggers.QueuedMax + 1, log.Lines.Count);
    }

    [Fact]
    public async Task Fatal_error_is_logged_even_if_the_queue_is_full()
    {
        var released = new TaskCompletionSource();
        var log = new TestLog(onRecord: _ => released.Task.Wait());
        using var loggers = new QueuedLoggers(log);
        var logger = loggers.CreateLogger("test");
        Enumerable.Range(0, QueuedLoggers.QueuedMax + 1).ToList().ForEach(number => logger.Joined($"{number}"));

        logger.MustStop(new FormatException());
        released.SetResult();

        await log.AwaitAsync("Dropped 1 log messages");
        await log.AwaitAsync("Fatal error");
    }
}
