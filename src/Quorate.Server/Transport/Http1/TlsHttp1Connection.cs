using System.Buffers;
using System.IO.Pipelines;

namespace Quorate.Server;

/// <summary>
/// Connects a TLS stream to the pipes that Kestrel uses for HTTP/1.1. Like Kestrel's own socket transport, it keeps
/// handlers off the socket threads. It also reads ahead, so that a disconnect is detected during a long request such as
/// a watch.
/// </summary>
internal sealed class TlsHttp1Connection(Stream tls, int readAheadBytes, ConnectionBuffers buffers) : IDuplexPipe
{
    private const int UnsentBytesMax = 64 << 10;

    // The most that one TLS record holds.
    private const int RecordBytes = 16 << 10;

    private readonly Pipe _input = NewPipe(readAheadBytes);
    private readonly Pipe _output = NewPipe(UnsentBytesMax);

    /// <inheritdoc/>
    public PipeReader Input => _input.Reader;

    /// <inheritdoc/>
    public PipeWriter Output => _output.Writer;

    /// <summary>Runs Kestrel's handler, and completes when its output has been sent or cannot be.</summary>
    /// <param name="first">Bytes that have already been read from the stream.</param>
    /// <param name="serve">The handler. Its token signals that the client has left.</param>
    /// <param name="abort">Closes the socket.</param>
    public async Task RunAsync(ReadOnlyMemory<byte> first, Func<CancellationToken, Task> serve, Action abort)
    {
        using var closed = new CancellationTokenSource();
        using var finished = new CancellationTokenSource();
        _input.Writer.Write(first.Span);
        var (receiving, sending) = (ReceiveAsync(closed, finished.Token), SendAsync(abort));
        try
        {
            await serve(closed.Token);
        }
        finally
        {
            await Output.CompleteAsync();
            await Input.CompleteAsync();
            await finished.CancelAsync();

            // Kestrel has finished, so it no longer times out a client that reads slowly. Limit the wait for the
            // remaining output here.
            await sending.WaitAsync(TimeSpan.FromSeconds(30)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await receiving;
        }
    }

    private static Pipe NewPipe(int bytesMax) => new(new PipeOptions(
        pauseWriterThreshold: bytesMax, resumeWriterThreshold: bytesMax / 2, useSynchronizationContext: false));

    private static bool IsGone(Exception fault) =>
        fault is IOException or ObjectDisposedException or OperationCanceledException;

    private async Task ReceiveAsync(CancellationTokenSource closed, CancellationToken finished)
    {
        var writer = _input.Writer;
        try
        {
            for (var count = 1; count > 0 && !(await writer.FlushAsync(finished)).IsCompleted; writer.Advance(count))
            {
                // Wait without a buffer first.
                _ = await tls.ReadAsync(Memory<byte>.Empty, finished);
                count = await tls.ReadAsync(writer.GetMemory(2048), finished);
            }
        }
        catch (Exception fault) when (IsGone(fault))
        {
            // Just complete the pipe, because Kestrel treats a connection reset like the end of the stream.
        }

        await writer.CompleteAsync();
        await closed.CancelAsync();
    }

    private async Task SendAsync(Action abort)
    {
        var reader = _output.Reader;
        try
        {
            for (var isLast = false; !isLast;)
            {
                var read = await reader.ReadAsync();
                var record = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, RecordBytes));
                isLast = read.IsCompleted && record.Length == read.Buffer.Length;

                // Both pipes may fill up while the client does not read.
                await buffers.HoldAsync(UnsentBytesMax + readAheadBytes, WriteAsync(record));
                reader.AdvanceTo(record.End);
            }
        }
        catch (Exception fault) when (IsGone(fault))
        {
            abort();
        }

        await reader.CompleteAsync();
    }

    // Joins the buffer's segments first. Separate writes would cost a TLS record and a system call for every 4 KiB.
    private async ValueTask WriteAsync(ReadOnlySequence<byte> record)
    {
        if (record.IsSingleSegment)
        {
            await (record.IsEmpty ? default : tls.WriteAsync(record.First));
            return;
        }

        using var joined = MemoryPool<byte>.Shared.Rent(RecordBytes);
        record.CopyTo(joined.Memory.Span);
        await tls.WriteAsync(joined.Memory[..(int)record.Length]);
    }
}
