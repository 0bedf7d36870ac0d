namespace Quorate.Storage;

/// <summary>
/// The writes with which recovery makes the last frame and its record in <see cref="StateSlots"/> durable. On a
/// copy-on-write file system even these overwrites fail if the disk is full, so they can be resumed later. No new frame
/// may be written before all of them are done.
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
