using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Server;
using HistoryPoint = Quorate.Client.HistoryPoint;

namespace Quorate.Cli.Offline.Snapshots;

/// <summary>The value of <c>--at</c> for a backup: a revision or a time. An age has become a time.</summary>
internal sealed class BackupPoint(HistoryPoint point, CliContext context)
{
    /// <summary>The revision; null for a time, and for the latest revision.</summary>
    public long? Revision => point.Revision;

    public long? UnixMs { get; } = point.Time?.ToUnixTimeMilliseconds()
        ?? (context.Time.GetUtcNow().ToUnixTimeMilliseconds() - (long?)point.Age?.TotalMilliseconds);

    public RestorePoint Point => new(Revision, UnixMs is { } ms ? DateTimeOffset.FromUnixTimeMilliseconds(ms) : null);

    /// <summary>The option's value for a suggested command, which must mean the same point later.</summary>
    public string Text => $"{(UnixMs is { } ms ? Show(ms) : point)}";

    /// <summary>Whether a file may lack writes from before the point.</summary>
    public bool IsAfter(ChainFile file) => Revision > file.Revision || Point.Time >= file.TakenAt;

    /// <summary>Returns the revision if the backup's history includes it.</summary>
    /// <exception cref="CommandException">It does not.</exception>
    public static long Require(long revision, BackupState backup, string option)
    {
        var (oldest, newest) = (backup.OldestRevision.Value, backup.Revision.Value);
        return revision >= oldest && revision <= newest
            ? revision
            : throw CommandException.Usage(
                $"{option} {revision} is not in this snapshot, which holds revisions {oldest} to {newest}");
    }

    /// <summary>Finds the revision in a backup's history, and for a time also says which one it is.</summary>
    /// <param name="backup">The backup.</param>
    /// <param name="option">The option that gave the point, for errors.</param>
    /// <param name="advice">Returns the end of the note for a revision.</param>
    /// <exception cref="CommandException">The history does not include the point.</exception>
    public long Resolve(BackupState backup, string option, Func<long, string> advice)
    {
        var (oldest, newest) = (backup.OldestRevision.Value, backup.Revision.Value);
        if (UnixMs is null)
        {
            return Require(Revision ?? newest, backup, option);
        }

        var times = backup.Times.Where(one => one.Revision >= oldest);
        var (first, last) = (times.FirstOrDefault(), times.LastOrDefault());
        if (first.Revision == 0)
        {
            throw CommandException.Usage(
                $"{option} needs a revision from {oldest} to {newest}: the snapshot has no times");
        }

        if (UnixMs < first.UnixMs)
        {
            throw CommandException.Usage(
                $"{option} '{point}' is not in this snapshot, whose times begin at {Show(first.UnixMs)}");
        }

        var found = UnixMs >= last.UnixMs ? last with { Revision = newest } : times.Last(one => one.UnixMs <= UnixMs);
        context.Error.WriteLine(
            $"note: '{point}' is revision {found.Revision} of {newest}, written at {Show(found.UnixMs)}"
            + advice(found.Revision));
        return found.Revision;
    }

    private static HistoryPoint Show(long unixMs) =>
        HistoryPoint.AtTime(DateTimeOffset.FromUnixTimeMilliseconds(unixMs));
}
