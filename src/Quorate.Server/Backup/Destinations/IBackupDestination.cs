namespace Quorate.Server;

/// <summary>A complete file in an <see cref="IBackupDestination"/>.</summary>
internal sealed record StoredFile(string Name, long Bytes, DateTimeOffset ModifiedAt);

/// <summary>
/// A directory, or a prefix in a bucket, that holds backups. Its methods block, so call them on a dedicated thread.
/// They fail with <see cref="IOException"/> or <see cref="UnauthorizedAccessException"/>.
/// </summary>
internal interface IBackupDestination : IDisposable
{
    /// <summary>Whether all members see the same files, so that one of them can write for the cluster.</summary>
    bool IsShared { get; }

    /// <summary>The full path or URL of a file, or of the destination itself if the name is empty.</summary>
    string PathOf(string name);

    /// <summary>Fails if the destination has been read-only since startup, even while no backup is due.</summary>
    void CheckWritable()
    {
    }

    /// <summary>
    /// Returns a backup's changes folder, which is empty until a file is saved in it. It shares this destination's
    /// connection, so it must not be disposed.
    /// </summary>
    IBackupDestination ChangesOf(string backup);

    /// <summary>Removes what is left of a changes folder whose files have been deleted.</summary>
    void RemoveLeftovers(CancellationToken cancellationToken)
    {
    }

    IReadOnlyList<StoredFile> List(CancellationToken cancellationToken);

    /// <summary>Lists the names of the folders that are directly in the destination.</summary>
    IReadOnlyList<string> ListFolders(CancellationToken cancellationToken) => [];

    /// <summary>
    /// Stores a backup, verifies it by reading it back, and returns its size. An incomplete backup never appears under
    /// <paramref name="name"/>.
    /// </summary>
    /// <param name="name">The file name.</param>
    /// <param name="write">Writes the content.</param>
    /// <param name="expectedBytes">Returns the size before compression, once the first piece is written.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="InvalidDataException">The stored copy is damaged.</exception>
    long Save(string name, Action<Stream> write, Func<long> expectedBytes, CancellationToken cancellationToken);

    /// <summary>Reads a backup that is listed with this size, and checks its checksum.</summary>
    /// <exception cref="InvalidDataException">The stored copy is damaged.</exception>
    void Verify(string name, long bytes, CancellationToken cancellationToken);

    void Delete(string name, CancellationToken cancellationToken);

    /// <summary>
    /// Deletes the partial data of each interrupted backup whose name satisfies <paramref name="isAbandoned"/>.
    /// </summary>
    void DeleteUnfinished(Func<string, bool> isAbandoned, CancellationToken cancellationToken);
}
