namespace Shared;

/// <summary>The folders that keep semaphores and reader-writer locks apart from plain locks of the same name.</summary>
internal static class LockFolders
{
    public const string Semaphores = "_semaphores/";

    public const string ReaderWriterLocks = "_rwlocks/";
}
