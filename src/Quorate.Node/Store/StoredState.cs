using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// An open snapshot: either a checkpoint, or a single file with the whole state. Data directories older than format 4
/// use the single file.
/// </summary>
/// <param name="Metadata">The snapshot's last entry and configuration.</param>
/// <param name="Checkpoint">The checkpoint; null for a whole state.</param>
/// <param name="Whole">The file with the whole state; null for a checkpoint.</param>
internal sealed record StoredState(SnapshotMetadata Metadata, Checkpoint? Checkpoint, SnapshotReader? Whole)
    : IDisposable
{
    /// <summary>
    /// Opens a snapshot, and takes ownership of the reader. The file holds either the whole state, or a checkpoint's
    /// root, which lists the segment files that hold the data.
    /// </summary>
    /// <exception cref="DamageException">The checkpoint's root file is damaged, or a segment is missing.</exception>
    /// <exception cref="StateFormatException">The snapshot is intact, but a later version wrote it.</exception>
    public static StoredState Open(SnapshotReader reader, StateMachineOptions options)
    {
        var isWhole = false;
        try
        {
            var root = ReadRoot(reader, options);
            isWhole = root is null;
            return root is null
                ? new StoredState(reader.Metadata, Checkpoint: null, reader)
                : new StoredState(reader.Metadata, new Checkpoint(root, options.Store!), Whole: null);
        }
        finally
        {
            if (!isWhole)
            {
                reader.Dispose();
            }
        }
    }

    /// <summary>
    /// Passes the content of a single-file snapshot to the callback, in order, and then verifies the file.
    /// </summary>
    /// <returns>The running total of bytes read, yielded after each call of the callback.</returns>
    public IEnumerable<long> ReadWhole(Action<ReadOnlySpan<byte>> feed, int stepBytes)
    {
        var buffer = new byte[stepBytes];
        var offset = 0L;
        while (true)
        {
            var read = Whole!.ReadAt(offset, buffer);
            if (read <= 0)
            {
                break;
            }

            Verified(Whole, () => feed(buffer.AsSpan(0, read)));
            offset += read;
            yield return offset;
        }

        Whole.VerifyNext(long.MaxValue);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Checkpoint?.Dispose();
        Whole?.Dispose();
    }

    private static CheckpointRoot? ReadRoot(SnapshotReader reader, StateMachineOptions options)
    {
        CheckpointRoot? root = null;
        Verified(reader, () => root = CheckpointRoot.Read(reader.ReadNext, options));
        if (root is not null)
        {
            reader.VerifyNext(long.MaxValue);
        }

        return root;
    }

    // Runs `parse`. On a format error, verifies the whole file first, so that damage is not reported as an unknown
    // format. Block checksums are not enough: a stray block from another snapshot is detected only by the file's
    // footer.
    private static void Verified(SnapshotReader reader, Action parse)
    {
        try
        {
            parse();
        }
        catch (StateFormatException)
        {
            reader.VerifyNext(long.MaxValue);
            throw;
        }
    }
}
