using System.Buffers;
using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Supplies the bytes of a snapshot for one peer. They are generated from the checkpoint during the transfer, so
/// unacknowledged bytes are buffered in case they must be resent after a broken connection.
/// </summary>
/// <param name="stored">The snapshot, which this object takes ownership of.</param>
/// <param name="stepBytes">The approximate number of bytes that one <c>Read</c> call generates.</param>
internal sealed class SnapshotSource(StoredState stored, int stepBytes) : IBufferWriter<byte>, IDisposable
{
    private readonly CheckpointExport? _export = stored.Checkpoint is null ? null : new(stored.Checkpoint);
    private byte[] _window = [];
    private long _start;
    private int _count;
    private long _acknowledged;

    /// <summary>The snapshot's last entry and configuration.</summary>
    public SnapshotMetadata Metadata => stored.Metadata;

    /// <summary>The snapshot's length in bytes.</summary>
    public long Length => _export?.Length ?? stored.Whole!.ContentLength;

    /// <summary>
    /// Reads enough bytes to fill <paramref name="target"/>, or fewer at the end of the snapshot. Returns their number,
    /// or 0 if they have not all been generated yet; call again to generate more.
    /// </summary>
    /// <param name="offset">Where to read; at least <paramref name="acknowledged"/>.</param>
    /// <param name="acknowledged">The bytes before this offset will not be read again.</param>
    /// <param name="target">Receives the bytes.</param>
    public int Read(long offset, long acknowledged, Span<byte> target)
    {
        if (_export is null)
        {
            // A snapshot in the older format holds the whole state in one file, which is sent as it is.
            return stored.Whole!.ReadAt(offset, target);
        }

        _acknowledged = acknowledged;
        var end = Math.Min(offset + target.Length, Length);
        if (_start + _count < end)
        {
            var hasWritten = _export.WriteNext(this, stepBytes);
            Invariant.Holds(
                hasWritten && _start + _count <= Length,
                $"a checkpoint produced {_start + _count} bytes for a snapshot of {Length} bytes");
        }

        if (_start + _count < end)
        {
            return 0;
        }

        _window.AsSpan((int)(offset - _start), (int)(end - offset)).CopyTo(target);
        return (int)(end - offset);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _export?.Dispose();
        stored.Dispose();
    }

    void IBufferWriter<byte>.Advance(int count) => _count += count;

    Memory<byte> IBufferWriter<byte>.GetMemory(int sizeHint) => Reserve(sizeHint);

    Span<byte> IBufferWriter<byte>.GetSpan(int sizeHint) => Reserve(sizeHint).Span;

    // Returns the window's free part. A full window first drops its acknowledged bytes, and grows if that frees too
    // little.
    private Memory<byte> Reserve(int bytes)
    {
        if (_window.Length - _count <= bytes)
        {
            var dropped = (int)Math.Min(_acknowledged - _start, _count);
            var kept = _window.AsSpan(dropped, _count - dropped);
            var needed = kept.Length + bytes + 1;
            if (_window.Length < needed + kept.Length)
            {
                _window = new byte[2 * needed];
            }

            kept.CopyTo(_window);
            _start = _start + dropped;
            _count = kept.Length;
        }

        return _window.AsMemory(_count);
    }
}
