namespace Quorate.Storage;

/// <summary>
/// Stores the number of purges whose key versions have been erased from the data directory; see
/// docs/format/directory.md. Losing the number is harmless: the erasure just runs again.
/// </summary>
internal static class ErasedPurges
{
    /// <summary>The name of the file that stores the purge count, in the snapshot directory.</summary>
    public const string FileName = "erased";

    /// <summary>Returns 0 if the file is missing or damaged.</summary>
    public static long Load(SnapshotDirectory directory) =>
        NumberFile.Load(directory.Files, directory.Location, FileName);

    /// <summary>
    /// Syncs the directory to make its file deletions durable, and then durably saves the purge count.
    /// </summary>
    public static void Save(SnapshotDirectory directory, long purges)
    {
        directory.Files.SyncDirectory(directory.Location);
        NumberFile.Save(directory.Files, directory.Location, FileName, purges);
    }
}
