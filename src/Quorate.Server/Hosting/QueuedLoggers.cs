using Microsoft.Extensions.Logging;

namespace Quorate.Server;

/// <summary>
/// Passes log messages to their sinks on a dedicated thread, so that a blocked sink stalls neither an I/O thread nor
/// the node loop. Messages are dropped while the queue is full, and their number is logged afterwards. Fatal
/// errors have some extra space.
/// </summary>
/// <param name="sinks">The real loggers. The caller keeps ownership of them.</param>
internal sealed class QueuedLoggers(ILoggerFactory sinks) : ILoggerFactory
{
    public const int QueuedMax = 4096;

    private const int ReservedForFatalErrors = 16;
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(2);

    private readonly WorkerPool _writer = new("quorate-logger", threadsMax: 1);
    private int _queued;
    private long _dropped;

    public ILogger CreateLogger(string categoryName) => new Logger(this, sinks.CreateLogger(categoryName));

    public void AddProvider(ILoggerProvider provider) => sinks.AddProvider(provider);

    public void Dispose() => Flush();

    /// <summary>Waits briefly until the queued messages are written.</summary>
    public void Flush()
    {
        var written = new TaskCompletionSource();
        _writer.Queue(written.SetResult);
        written.Task.Wait(FlushTimeout);
    }

    private void Queue(LogLevel level, Action write)
    {
        var limit = level == LogLevel.Critical ? QueuedMax + ReservedForFatalErrors : QueuedMax;
        if (Interlocked.Increment(ref _queued) > limit)
        {
            Interlocked.Increment(ref _dropped);
            Interlocked.Decrement(ref _queued);
            return;
        }

        // The execution context carries the caller's log scopes and trace id.
        var context = ExecutionContext.Capture();
        _writer.Queue(() => Write(write, context));
    }

    private void Write(Action write, ExecutionContext? context)
    {
        try
        {
            ExecutionContext.Run(context ?? ExecutionContext.Capture()!, static work => ((Action)work!)(), write);
            if (Interlocked.Read(ref _dropped) is > 0 and var dropped)
            {
                sinks.CreateLogger("Quorate.Server").LogMessagesDropped(dropped);
                Interlocked.Add(ref _dropped, -dropped);
            }
        }
        catch (Exception)
        {
            // A failing sink cannot log its own failure. The lost message is reported once the sink works again.
            Interlocked.Increment(ref _dropped);
        }

        Interlocked.Decrement(ref _queued);
    }

    private sealed class Logger(QueuedLoggers owner, ILogger sink) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => sink.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => sink.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
            {
                // Format the message now, because its arguments may change.
                var message = formatter(state, exception);
                owner.Queue(logLevel, () => sink.Log(logLevel, eventId, state, exception, (_, _) => message));
            }
        }
    }
}
