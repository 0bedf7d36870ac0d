using System.Numerics;

namespace Quorate.Storage;

/// <summary>
/// The bytes of one in-memory file, stored in chunks so that it grows without being copied. Trailing zeros in a chunk
/// take no memory, because the WAL preallocates its segments with zeros. This object also serves as every handle to the
/// file, so open handles still work after the file is deleted, as on a disk.
/// </summary>
internal sealed class MemoryFile(string path) : IFile, IResidentFile
{
    private const int ChunkBytes = 64 * 1024;

    private readonly Lock _gate = new();
    private readonly List<byte[]> _chunks = [];
    private volatile string _path = path;
    private long _length;

    public string Path
    {
        get => _path;
        set => _path = value;
    }

    public long Length
    {
        get
        {
            lock (_gate)
            {
                return _length;
            }
        }
    }

    public long AllocatedBytes
    {
        get
        {
            lock (_gate)
            {
                return _chunks.Sum(static chunk => (long)chunk.Length);
            }
        }
    }

    public int Read(long offset, Span<byte> target)
    {
        lock (_gate)
        {
            var count = (int)Math.Clamp(_length - offset, 0, target.Length);
            for (var done = 0; done < count;)
            {
                var (chunk, inChunk) = Locate(offset + done);
                var piece = target.Slice(done, Math.Min(count - done, ChunkBytes - inChunk));
                var stored = StoredFrom(chunk, inChunk);
                stored = stored[..Math.Min(stored.Length, piece.Length)];
                stored.CopyTo(piece);
                piece[stored.Length..].Clear();
                done += piece.Length;
            }

            return count;
        }
    }

    public bool TryReadResident(long offset, Span<byte> target) => Read(offset, target) == target.Length;

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        lock (_gate)
        {
            Resize(Math.Max(_length, offset + bytes.Length));
            while (bytes.Length > 0)
            {
                var (chunk, inChunk) = Locate(offset);
                var piece = bytes[..Math.Min(bytes.Length, ChunkBytes - inChunk)];
                if (_chunks[chunk].Length > inChunk || piece.ContainsAnyExcept((byte)0))
                {
                    var size = (int)BitOperations.RoundUpToPowerOf2((uint)(inChunk + piece.Length));
                    var stored = _chunks[chunk];
                    Array.Resize(ref stored, Math.Max(size, stored.Length));
                    piece.CopyTo((_chunks[chunk] = stored).AsSpan(inChunk));
                }

                offset += piece.Length;
                bytes = bytes[piece.Length..];
            }
        }
    }

    public void Write(long offset, IReadOnlyList<ReadOnlyMemory<byte>> buffers)
    {
        foreach (var buffer in buffers)
        {
            Write(offset, buffer.Span);
            offset += buffer.Length;
        }
    }

    public void Sync()
    {
    }

    public void SetLength(long length)
    {
        lock (_gate)
        {
            Resize(length);
        }
    }

    public void Dispose()
    {
    }

    private static (int Chunk, int InChunk) Locate(long offset) =>
        ((int)(offset / ChunkBytes), (int)(offset % ChunkBytes));

    private Span<byte> StoredFrom(int chunk, int inChunk) =>
        _chunks[chunk].AsSpan(Math.Min(inChunk, _chunks[chunk].Length));

    // Truncated bytes read as zeros if the file grows again, as on a real disk.
    private void Resize(long length)
    {
        var chunks = (int)((length + ChunkBytes - 1) / ChunkBytes);
        if (chunks < _chunks.Count)
        {
            _chunks.RemoveRange(chunks, _chunks.Count - chunks);
        }

        while (_chunks.Count < chunks)
        {
            _chunks.Add([]);
        }

        if (length < _length && length % ChunkBytes > 0)
        {
            StoredFrom(chunks - 1, (int)(length % ChunkBytes)).Clear();
        }

        _length = length;
    }
}
