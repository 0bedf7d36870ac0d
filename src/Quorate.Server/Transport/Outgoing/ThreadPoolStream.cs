using System.Runtime.CompilerServices;

namespace Quorate.Server;

/// <summary>
/// Wraps a socket's stream so that reads and writes complete on the thread pool, even when they fail. Code that awaits
/// them may then block or take long without stalling an I/O thread.
/// </summary>
/// <param name="inner">The socket's stream, which this stream owns.</param>
/// <param name="onProgress">Called after each read or write that transferred data.</param>
internal sealed class ThreadPoolStream(Stream inner, Action? onProgress) : SequentialStream(FileAccess.ReadWrite)
{
    /// <summary>Awaiting the result moves the caller to the thread pool, unless it is there already.</summary>
    public static ConfiguredTaskAwaitable LeaveIoThreadAsync() => Task.CompletedTask.ConfigureAwait(
        Thread.CurrentThread.IsThreadPoolThread ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.ForceYielding);

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        // A read that need not wait stays synchronous, which is how the HTTP handler detects a closed idle connection.
        var reading = inner.ReadAsync(buffer, cancellationToken);
        if (reading.IsCompleted)
        {
            return Count(await reading);
        }

        try
        {
            return Count(await reading.ConfigureAwait(false));
        }
        finally
        {
            await LeaveIoThreadAsync();
        }
    }

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            await inner.WriteAsync(buffer, cancellationToken).ConfigureAwait(false);
            Count(buffer.Length);
        }
        finally
        {
            await LeaveIoThreadAsync();
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override int Read(Span<byte> buffer)
    {
        // Wait for data with an empty read. The thread pool at once replaces a thread that waits for a task, but not
        // one that is blocked in a socket call.
        inner.ReadAsync(Memory<byte>.Empty).AsTask().GetAwaiter().GetResult();
        return Count(inner.Read(buffer));
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        inner.Write(buffer);
        Count(buffer.Length);
    }

    protected override void Dispose(bool disposing)
    {
        inner.Dispose();
        base.Dispose(disposing);
    }

    private int Count(int bytes)
    {
        if (bytes > 0)
        {
            onProgress?.Invoke();
        }

        return bytes;
    }
}
