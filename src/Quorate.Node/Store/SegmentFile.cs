using System.Buffers;
using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// An open segment file, shared by all its users. The <see cref="SegmentStore"/> keeps the reference count.
/// </summary>
internal sealed partial class SegmentFile(SegmentStore store, ulong id, IFile file) : ISegmentFile
{
    private const int VerifyBytes = 64 * 1024;

    private long _written;

    /// <inheritdoc/>
    public ulong Id => id;

    /// <inheritdoc/>
    public long Length
    {
        get
        {
            try
            {
                return file.Length + (Link?.Map.LinkedBytes ?? 0);
            }
            catch (StorageException fault)
            {
                throw new DamageException(file.Path, 0, $"it cannot be opened ({fault.Message})", fault);
            }
        }
    }

    /// <summary>The reference count. Guarded by the store's lock.</summary>
    public int Users { get; set; } = 1;

    /// <inheritdoc/>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        WriteDurably(file, _written, bytes);
        _written += bytes.Length;
    }

    /// <inheritdoc/>
    public int Read(long offset, Span<byte> target)
    {
        if (BlockingReads.AreForbidden)
        {
            // This thread must not wait for the disk, so it may read only what is already in memory.
            return TryReadResident(offset, target) ? target.Length : throw new BlockingReadException();
        }

        try
        {
            var done = 0;
            while (done < target.Length)
            {
                var piece = Locate(offset + done, target.Length - done);
                var read = piece.File.Read(piece.Offset, target.Slice(done, piece.Length));
                done += read;
                if (read < piece.Length)
                {
                    break;
                }
            }

            return done;
        }
        catch (ReopenException fault)
        {
            // Fail this read without marking the file as damaged: the process may just be out of file descriptors.
            throw new DamageException(file.Path, offset, $"it cannot be opened ({fault.Message})", fault);
        }
        catch (StorageException)
        {
            // Return a short read, so that one bad disk block does not cost the values before it.
            return ReadUpToBadBlock(offset, target);
        }
    }

    /// <inheritdoc/>
    public bool TryReadResident(long offset, Span<byte> target)
    {
        while (!target.IsEmpty)
        {
            var (source, at, length) = Locate(offset, target.Length);
            if (source is not IResidentFile resident || !resident.TryReadResident(at, target[..length]))
            {
                return false;
            }

            target = target[length..];
            offset += length;
        }

        return true;
    }

    /// <summary>Releases one reference. Releasing the last one closes the file.</summary>
    public void Dispose()
    {
        if (store.Release(this))
        {
            file.Dispose();
            Link?.File.Dispose();
        }
    }

    private static void WriteDurably(IFile file, long offset, ReadOnlySpan<byte> bytes)
    {
        file.Write(offset, bytes);
        file.Sync();
        ReadBack(file, offset, bytes);
    }

    private static void ReadBack(IFile file, long offset, ReadOnlySpan<byte> bytes)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(VerifyBytes);
        for (int length; (length = Math.Min(bytes.Length, VerifyBytes)) > 0; bytes = bytes[length..])
        {
            DamageCheck.Read(file, offset, buffer.AsSpan(0, length));
            if (!bytes.StartsWith(buffer.AsSpan(0, length)))
            {
                throw new DamageException(file.Path, offset, "the disk has not stored what was written");
            }

            offset += length;
        }

        ArrayPool<byte>.Shared.Return(buffer);
    }
}
