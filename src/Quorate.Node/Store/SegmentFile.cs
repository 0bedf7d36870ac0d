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
                return file.Length;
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
        file.Write(_written, bytes);
        file.Sync();
        var buffer = ArrayPool<byte>.Shared.Rent(VerifyBytes);
        for (int length; (length = Math.Min(bytes.Length, VerifyBytes)) > 0; bytes = bytes[length..])
        {
            DamageCheck.Read(file, _written, buffer.AsSpan(0, length));
            if (!bytes.StartsWith(buffer.AsSpan(0, length)))
            {
                throw new DamageException(file.Path, _written, "the disk has not stored what was written");
            }

            _written += length;
        }

        ArrayPool<byte>.Shared.Return(buffer);
    }

    /// <inheritdoc/>
    public int Read(long offset, Span<byte> target)
    {
        if (BlockingReads.AreForbidden)
        {
            return TryReadResident(offset, target) ? target.Length : throw new BlockingReadException();
        }

        try
        {
            return file.Read(offset, target);
        }
        catch (ReopenException fault)
        {
            // Fail this read without marking the file as damaged: the process may just be out of file descriptors.
            throw new DamageException(file.Path, offset, $"it cannot be opened ({fault.Message})", fault);
        }
        catch (StorageException)
        {
            return ReadUpToBadBlock(offset, target);
        }
    }

    /// <inheritdoc/>
    public bool TryReadResident(long offset, Span<byte> target) =>
        file is IResidentFile resident && resident.TryReadResident(offset, target);

    /// <summary>Releases one reference. Releasing the last one closes the file.</summary>
    public void Dispose()
    {
        if (store.Release(this))
        {
            file.Dispose();
        }
    }
}
