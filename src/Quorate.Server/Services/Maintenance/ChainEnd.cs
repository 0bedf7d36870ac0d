using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>A file that this member has written and verified, and that an increment can therefore continue.</summary>
/// <param name="Backup">The name of the backup that is this file, or that has it in its changes folder.</param>
/// <param name="File">Its name and checksum.</param>
/// <param name="Revision">Its revision.</param>
/// <param name="AppliedIndex">The last log entry in it.</param>
/// <param name="ShortenedTo">Where its history starts, if it omits damaged history.</param>
internal sealed record ChainEnd(
    string Backup, IncrementParent File, Revision Revision, ulong AppliedIndex, Revision? ShortenedTo)
{
    /// <summary>Describes the file that has been read from <paramref name="source"/>.</summary>
    public static ChainEnd Of(string backup, string file, OpenBackup source) =>
        new(backup, new IncrementParent(file, source.Digest), source.Revision, source.AppliedIndex, source.ShortenedTo);
}
