namespace Quorate.Storage;

/// <summary>A storage operation failed. The message names the path and says what to do.</summary>
public class StorageException : Exception
{
    /// <summary>Creates the exception.</summary>
    /// <param name="path">The affected file or directory.</param>
    /// <param name="message">A sentence: what is wrong, where, what to do.</param>
    /// <param name="inner">The underlying I/O error, or null.</param>
    public StorageException(string path, string message, Exception? inner)
        : base(message, inner) => Path = path;

    /// <summary>The affected file or directory.</summary>
    public string Path { get; }
}

/// <summary>The disk or its quota is full. This is the only write error after which it is safe to continue.</summary>
public sealed class DiskFullException(string path, Exception? inner)
    : StorageException(path, $"No space left on the disk for {path}: free some space.", inner);

/// <summary>
/// Acknowledged data is damaged or unreadable. Continuing as if it had never existed could lose committed writes, so
/// the node stops.
/// </summary>
public sealed class DamageException : StorageException
{
    /// <summary>Creates the exception.</summary>
    /// <param name="path">The damaged file.</param>
    /// <param name="offset">Where the damage begins, in bytes.</param>
    /// <param name="what">What is wrong there, as the end of a sentence.</param>
    /// <param name="inner">The underlying I/O error, or null.</param>
    public DamageException(string path, long offset, string what, Exception? inner = null)
        : base(path, $"{path} is damaged at offset {offset}: {what}. {Advice}", inner)
    {
        Offset = offset;
        What = what;
    }

    /// <summary>Creates the exception for a WAL that ends too early, where the file after it is missing.</summary>
    internal DamageException(string path, long offset, string what, string missingPath)
        : base(
            path,
            $"WAL file {missingPath} is missing. If it was moved, or left out of a copy of this directory, put it back "
            + $"and start again. Without it, the WAL ends at offset {offset} of {path}: {what}. {Advice}",
            inner: null)
    {
        Offset = offset;
        What = $"{what}, and WAL file {System.IO.Path.GetFileName(missingPath)} is missing";
    }

    /// <summary>Where the damage begins, in bytes.</summary>
    public long Offset { get; }

    /// <summary>
    /// Whether the cause is an I/O error. That may be transient, so no file or log is discarded because of it.
    /// </summary>
    public bool MayPass => InnerException is not null;

    /// <summary>Describes the damage, as a phrase that completes the exception's message.</summary>
    public string What { get; }

    private const string Advice =
        "Keep the data directory: it may hold the only copy. With the node stopped, `quorate db verify DIR` lists the "
        + "damage, and `quorate db salvage DIR FILE` saves everything readable. If the other members have a healthy "
        + "quorum, you can instead add this node back as a new member: start it with --bootstrap never and a new data "
        + "directory, and run `quorate member replace`.";
}

/// <summary>
/// The directory belongs to another node, has unrelated files or a newer format, or is in use by another process.
/// </summary>
public sealed class IdentityException(string path, string message) : StorageException(path, message, inner: null)
{
    /// <summary>Whether another process uses the directory.</summary>
    public bool IsInUse { get; init; }

    /// <summary>Whether the directory contains files that do not belong to Quorate.</summary>
    public bool IsForeign { get; init; }
}
