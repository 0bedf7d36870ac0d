using System.Collections.Concurrent;
using System.IO.Pipes;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>
/// Runs brief work on an I/O thread, once that thread has handled the sockets that are already readable. .NET has no
/// API for this, so the queue writes a byte to a pipe. The thread's epoll loop handles that pipe after those sockets,
/// and runs the work then. See docs/adr/0035-shared-turns.md.
/// </summary>
internal sealed class SocketThreadQueue : IDisposable
{
    private readonly ConcurrentQueue<IThreadPoolWorkItem> _work = new();
    private readonly AnonymousPipeServerStream _reader = new(PipeDirection.In);
    private readonly AnonymousPipeClientStream _writer;
    private readonly byte[] _signal = new byte[1];
    private bool _isSignalled;

    public SocketThreadQueue()
    {
        _writer = new AnonymousPipeClientStream(PipeDirection.Out, _reader.ClientSafePipeHandle);
        _ = WaitAsync();
    }

    /// <summary>
    /// The process-wide queue. It is null except on Linux with .NET's inline socket completions enabled.
    /// </summary>
    public static SocketThreadQueue? Shared { get; } = OperatingSystem.IsLinux() && IsInline ? new() : null;

    /// <summary>Whether the runtime runs socket completions on its I/O threads.</summary>
    public static bool IsInline => !OperatingSystem.IsWindows()
        && Environment.GetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS") == "1";

    /// <summary>Queues work for the I/O thread, which runs all queued items as one batch. Thread-safe.</summary>
    public void Enqueue(IThreadPoolWorkItem work)
    {
        _work.Enqueue(work);
        if (!Interlocked.Exchange(ref _isSignalled, true))
        {
            _writer.WriteByte(0);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _writer.Dispose();
        _reader.Dispose();
    }

    private async Task WaitAsync()
    {
        if (await _reader.ReadAsync(_signal) == 0)
        {
            return;
        }

        // Start waiting for the next signal before running the work, so that an exception cannot stop the queue.
        _ = WaitAsync();
        Interlocked.Exchange(ref _isSignalled, false);
        try
        {
            using var burst = Burst.Begin();
            while (_work.TryDequeue(out var work))
            {
                Burst.Defer(work);
            }
        }
        catch (Exception fault) when (this == Shared)
        {
            Supervisor.ReportShared("I/O thread queue", fault);
        }
    }
}
