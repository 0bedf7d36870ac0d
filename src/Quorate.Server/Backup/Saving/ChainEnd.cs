using System.Collections.Immutable;
using Quorate.Mvcc;

namespace Quorate.Server;

/// <summary>A file that this member has written and verified, and that an increment can therefore continue.</summary>
/// <param name="Backup">The name of the backup that is this file, or that has it in its changes folder.</param>
/// <param name="File">Its name and checksum.</param>
/// <param name="Revision">Its revision.</param>
/// <param name="AppliedIndex">The last log entry in it.</param>
/// <param name="ShortenedTo">Where its history starts, if it omits damaged history.</param>
/// <param name="Needs">The names and sizes of the files that a merge of it reads, including its own.</param>
internal sealed record ChainEnd(
    string Backup, IncrementParent File, Revision Revision, ulong AppliedIndex, Revision? ShortenedTo,
    ImmutableList<(string Name, long Bytes)> Needs)
{
    /// <summary>Whether the chain begins with the backup, and not with a base.</summary>
    public bool NeedsBackup => Needs[0].Name == Backup;

    /// <summary>Describes the file that has been read from <paramref name="source"/>.</summary>
    public static ChainEnd Of(string backup, string file, long bytes, OpenBackup source, ChainEnd? parent = null) =>
        new(
            backup, new IncrementParent(file, source.Digest), source.Revision, source.AppliedIndex, source.ShortenedTo,
            (parent?.Needs ?? []).Add((file, bytes)));

    /// <summary>Returns the first needed file that is missing or has another size, and what is wrong.</summary>
    public (string Name, string Fault)? FindBreak(IEnumerable<StoredFile> listing)
    {
        var sizes = listing.ToLookup(static file => file.Name, static file => file.Bytes);
        if (Needs.Find(file => !sizes[file.Name].Contains(file.Bytes)) is not ({ } name, var bytes))
        {
            return null;
        }

        return (name, sizes.Contains(name) ? $"has {sizes[name].First()} bytes instead of {bytes}" : "is missing");
    }
}
