using Quorate.Storage;

namespace Quorate.Server;

/// <summary>
/// Syncs a file as it grows. One large fsync at the end would delay the fsyncs of a WAL on the same disk.
/// </summary>
internal sealed class SyncingStream(FileStream file) : SequentialStream(FileAccess.Write)
{
    private const long SyncEveryBytes = 1 << 20;
    private long _synced;

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        file.Write(buffer);
        if (file.Position - _synced >= SyncEveryBytes)
        {
            DiskSync.File(file);
            _synced = file.Position;
        }
    }

    // The base class would move each write to another thread.
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Write(buffer.Span);
        return ValueTask.CompletedTask;
    }
}
