namespace Quorate.Storage;

/// <summary>A disk did not do as asked. The message names the path and says what to do.</summary>
public class StorageException : Exception
{
    /// <summary>Makes one.</summary>
    /// <param name="path">The file or directory it is about.</param>
    /// <param name="message">A sentence: what is wrong, where, what to do.</param>
    /// <param name="inner">What the system said, or null.</param>
    public StorageException(string path, string message, Exception? inner)
        : base(message, inner) => Path = path;

    /// <summary>The file or directory it is about.</summary>
    public string Path { get; }
}

/// <summary>The disk, or the quota, has no room. The only fault after which going on is right.</summary>
public sealed class DiskFullException(string path, Exception? inner)
    : StorageException(path, $"No space left on the disk for {path}: free some space.", inner);

/// <summary>
/// Data that was acknowledged is damaged, or cannot be read. Going on as if it had never been there could lose
/// what the cluster promised, so the node stops.
/// </summary>
public sealed class DamageException : StorageException
{
    /// <summary>Makes one.</summary>
    /// <param name="path">The damaged file.</param>
    /// <param name="offset">Where the damage begins, in bytes.</param>
    /// <param name="what">What is wrong there, as the end of a sentence.</param>
    /// <param name="inner">What the system said, or null.</param>
    public DamageException(string path, long offset, string what, Exception? inner = null)
        : base(path, $"{path} is damaged at offset {offset}: {what}. {Advice}", inner) =>
        (Offset, What) = (offset, what);

    /// <summary>Where the damage begins, in bytes.</summary>
    public long Offset { get; }

    /// <summary>
    /// The system could not read it. That may pass, so nothing is given up for it: not a file, and not a log.
    /// </summary>
    public bool MayPass => InnerException is not null;

    /// <summary>What is wrong there, as the end of a sentence.</summary>
    public string What { get; }

    private const string Advice =
        "Keep the data directory: it may hold the only copy. With the node stopped, `quorate db verify DIR` lists the "
        + "damage, and `quorate db salvage DIR FILE` saves everything readable. If the other members have a healthy "
        + "quorum, you can instead add this node back as a new member: start it with --bootstrap never and a new data "
        + "directory, and run `quorate member replace`.";
}

/// <summary>
/// The directory is another node's, somebody else's, of a newer format, or in use by another process.
/// </summary>
public sealed class IdentityException(string path, string message) : StorageException(path, message, inner: null)
{
    /// <summary>Whether another process uses the directory.</summary>
    public bool IsInUse { get; init; }

    /// <summary>Whether it holds files that are not of Quorate's.</summary>
    public bool IsForeign { get; init; }
}
