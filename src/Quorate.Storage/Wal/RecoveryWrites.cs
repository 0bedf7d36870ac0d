namespace Quorate.Storage;

/// <summary>
/// The writes with which recovery makes the last WAL frame, and its record in <see cref="StateSlots"/>, durable. They
/// only overwrite existing bytes, but on a copy-on-write file system even that fails if the disk is full. This class
/// therefore keeps the unfinished writes for a retry. No new frame may be written until all are done.
/// </summary>
internal sealed class RecoveryWrites
{
    private readonly Queue<SyncedWrite> _writes = new();

    public void Add(SyncedWrite write) => _writes.Enqueue(write);

    /// <summary>
    /// Runs the remaining writes in order. Returns null when all are done, or the exception if the disk is full.
    /// </summary>
    public DiskFullException? TryRun()
    {
        try
        {
            while (_writes.TryPeek(out var write))
            {
                write.Run();
                _writes.Dequeue();
            }

            return null;
        }
        catch (DiskFullException full)
        {
            return full;
        }
    }
}
