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
    /// <summary>Opens the snapshot in a file, and takes ownership of the file.</summary>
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
    /// <returns>How many bytes have been passed on, after each piece.</returns>
    public IEnumerable<long> ReadWhole(Action<ReadOnlySpan<byte>> feed, int stepBytes)
    {
        var (buffer, offset) = (new byte[stepBytes], 0L);
        while (Whole!.ReadAt(offset, buffer) is > 0 and var read)
        {
            Verified(Whole, () => feed(buffer.AsSpan(0, read)));
            yield return offset += read;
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

    // If parsing fails, verify the whole file before reporting an unknown format. The cause may be a misplaced block
    // from another snapshot: its own checksum is valid, so only the file's footer reveals the damage.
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
