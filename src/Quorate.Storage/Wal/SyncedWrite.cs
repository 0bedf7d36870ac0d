namespace Quorate.Storage;

/// <summary>
/// A write followed by an fsync. It is safe to retry after a failure, because a retry rewrites the bytes.
/// </summary>
internal sealed class SyncedWrite(IFile file, long offset, byte[] bytes)
{
    public void Run()
    {
        file.Write(offset, bytes);
        file.Sync();
    }
}
