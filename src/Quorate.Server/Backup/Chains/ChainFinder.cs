namespace Quorate.Server;

/// <summary>A revision or a time to restore. If both are null, it is the newest state.</summary>
internal readonly record struct RestorePoint(long? Revision = null, DateTimeOffset? Time = null);

/// <summary>The last file to merge, and the chain that it is in.</summary>
internal sealed record ChainChoice(BackupChain Chain, ChainFile Last);

/// <summary>
/// Chooses among the chains of one or more destinations; see docs/adr/0054-choosing-a-backup.md. It decides by names,
/// except where only the content can tell two clusters apart.
/// </summary>
/// <param name="chains">All chains.</param>
/// <param name="now">A file that is dated later comes from a wrong clock, so only its revision counts.</param>
internal sealed class ChainFinder(IReadOnlyList<BackupChain> chains, DateTimeOffset now)
{
    /// <summary>How far the clock of a writer may be ahead of the reader's.</summary>
    public static readonly TimeSpan FutureTolerance = TimeSpan.FromMinutes(1);

    // Names have whole seconds, and the members' clocks differ a little.
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromSeconds(2);

    /// <summary>The chains by how far they reach, furthest first.</summary>
    public IReadOnlyList<BackupChain> Furthest =>
        field ??= [.. chains.OrderByDescending(chain => (chain.End.Revision, TimeOf(chain)))];

    /// <summary>The chain that each data directory wrote last.</summary>
    public IEnumerable<BackupChain> LatestOfEachWriter => Furthest.GroupBy(static chain => chain.Writer)
        .Select(own => own.MaxBy(chain => (TimeOf(chain), chain.End.Revision))!);

    /// <summary>The time of a chain's newest file that is not dated in the future.</summary>
    public DateTimeOffset TimeOf(BackupChain chain) =>
        chain.Files.Where(IsDatedRight).Select(static file => file.TakenAt).DefaultIfEmpty().Max();

    /// <summary>Returns a finder that knows only the chains of one data directory.</summary>
    public ChainFinder Narrow(BackupChain sample) =>
        new([.. chains.Where(chain => chain.Writer == sample.Writer)], now);

    /// <summary>
    /// Returns the files that may hold a point, best first. One can fail, and the next is then no worse. A time after
    /// all files gives the newest state, and a revision after all gives nothing.
    /// </summary>
    public List<ChainChoice> Find(RestorePoint point)
    {
        var reaching = point switch
        {
            { Revision: { } revision } => FindRevision(revision),
            { Time: { } time } => FindTime(time),
            _ => [],
        };
        return reaching is not [] || point.Revision is not null
            ? reaching
            : [
                .. from chain in Furthest
                   where chain.End.Revision == Furthest[0].End.Revision
                   select new ChainChoice(chain, chain.End),
            ];
    }

    /// <summary>
    /// Returns the chains with another history that were written while, or after, the furthest one's writer was active.
    /// </summary>
    /// <param name="compare">Reads two files, and returns whether the first has the last write of the second.</param>
    public List<BackupChain> FindRivals(Func<ChainFile, ChainFile, bool?> compare)
    {
        if (Furthest is not [var best, ..])
        {
            return [];
        }

        var own = chains.Where(chain => chain.Writer == best.Writer).SelectMany(static chain => chain.Files).ToList();
        var began = own.Min(static file => file.TakenAt);
        return [.. LatestOfEachWriter.Where(other => other != best && TimeOf(other) > began && IsRival(other))];

        bool IsRival(BackupChain other)
        {
            // In one cluster, the revision never falls as time passes.
            var (revision, time) = (other.End.Revision, TimeOf(other));
            var hasFallen = own.Exists(file => file.Revision > revision && file.TakenAt + ClockTolerance < time);
            if (!hasFallen && time < best.Start.TakenAt)
            {
                return false;
            }

            return !compare(best.FindFirstWith(revision)!, other.FindFirstWith(revision)!) ?? hasFallen;
        }
    }

    // Only the nearest later backup of each writer can help, because those after it have even less of the history.
    private static IEnumerable<ChainChoice> NearestOfEachWriter(IEnumerable<BackupChain> later) =>
        later.DistinctBy(static chain => chain.Writer).Select(static chain => new ChainChoice(chain, chain.Start));

    private bool IsDatedRight(ChainFile file) => file.TakenAt <= now + FutureTolerance;

    // After a rollback or a restore, a revision can occur twice. The later history comes first.
    private List<ChainChoice> FindRevision(long revision) =>
    [
        .. from chain in chains
           where chain.Start.Revision <= revision && revision <= chain.End.Revision
           orderby TimeOf(chain) descending
           select new ChainChoice(chain, chain.FindFirstWith(revision)!),
        .. NearestOfEachWriter(
            chains.Where(chain => chain.Start.Revision > revision).OrderBy(static chain => chain.Start.Revision)),
    ];

    // A file has all writes up to its time, so the first one after the point has the state of that point.
    private List<ChainChoice> FindTime(DateTimeOffset time) =>
    [
        .. from chain in chains
           where chain.Start.TakenAt <= time
           let last = chain.Files.FirstOrDefault(file => file.TakenAt > time && IsDatedRight(file))
           where last is not null
           orderby last.TakenAt
           select new ChainChoice(chain, last),
        .. NearestOfEachWriter(chains.Where(chain => chain.Start.TakenAt > time && IsDatedRight(chain.Start))
            .OrderBy(static chain => chain.Start.TakenAt)),
    ];
}
