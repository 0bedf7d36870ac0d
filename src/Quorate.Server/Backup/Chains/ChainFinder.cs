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
/// <param name="continues">
/// Reads two files, and returns whether the first continues the history of the second; null if they do not show that.
/// </param>
internal sealed class ChainFinder(
    IReadOnlyList<BackupChain> chains, DateTimeOffset now, Func<ChainFile, ChainFile, bool?> continues)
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

    /// <summary>
    /// Returns the files that may hold a point, best first. One can fail, and the next is then no worse. A time that no
    /// file reaches gives the last state before it, and such a revision gives nothing.
    /// </summary>
    public IEnumerable<ChainChoice> Find(RestorePoint point) => point switch
    {
        { Revision: { } revision } => FindRevision(revision),
        { Time: { } time } => FindTime(time),
        _ => EndsOfFurthest(Furthest),
    };

    /// <summary>Finds a point in the history that ends with a chain; null if that does not reach it.</summary>
    public ChainChoice? FindInHistoryOf(BackupChain last, RestorePoint point)
    {
        var isEarlier = point.Revision < last.Start.Revision || point.Time < last.Start.TakenAt;
        var history = chains.Where(chain => chain == last || (isEarlier && chain.Writer == last.Writer));
        return new ChainFinder([.. history], now, continues).Find(point).FirstOrDefault();
    }

    /// <summary>
    /// Returns the chains with another history that were written while, or after, the furthest one's writer was active.
    /// </summary>
    public List<BackupChain> FindRivals()
    {
        if (Furthest is not [var best, ..])
        {
            return [];
        }

        var own = FilesOf(best).ToList();
        var began = own.Min(static file => file.TakenAt);
        return [.. LatestOfEachWriter.Where(other => other != best && TimeOf(other) > began && IsRival(other))];

        bool IsRival(BackupChain other)
        {
            // In one cluster, the revision never falls as time passes. A wrong clock can explain one save that does.
            var revision = other.End.Revision;
            var passedAt = own.Where(file => file.Revision > revision).Min(static one => (DateTimeOffset?)one.TakenAt);
            var savesBehind = FilesOf(other).Where(file => file.Revision <= revision && IsDatedRight(file))
                .Select(static file => file.TakenAt).Distinct().Count(time => time > passedAt + ClockTolerance);
            return savesBehind switch
            {
                0 when TimeOf(other) < best.Start.TakenAt => false,
                > 1 => true,
                _ => !continues(best.FindFirstWith(revision)!, other.FindFirstWith(revision)!) ?? savesBehind > 0,
            };
        }
    }

    private static IEnumerable<ChainChoice> EndsOfFurthest(IEnumerable<BackupChain> furthestFirst) =>
        from chain in furthestFirst
        where chain.End.Revision == furthestFirst.First().End.Revision
        select new ChainChoice(chain, chain.End);

    // If a file cannot be read, as after a key rotation, the end of its chain may still have the history.
    private static IEnumerable<ChainChoice> WithFirstEnd(List<ChainChoice> spanning) =>
        spanning.Union(spanning.Take(1).Select(static choice => choice with { Last = choice.Chain.End }));

    // Only the nearest later backup of each writer can help, because those after it have even less of the history.
    private static IEnumerable<ChainChoice> NearestOfEachWriter(IEnumerable<BackupChain> later) =>
        later.DistinctBy(static chain => chain.Writer).Select(static chain => new ChainChoice(chain, chain.Start));

    private bool IsDatedRight(ChainFile file) => file.TakenAt <= now + FutureTolerance;

    private IEnumerable<ChainFile> FilesOf(BackupChain sample) =>
        chains.Where(chain => chain.Writer == sample.Writer).SelectMany(static chain => chain.Files);

    // After a rollback or a restore, a revision can occur twice. The later history comes first.
    private IEnumerable<ChainChoice> FindRevision(long revision)
    {
        var spanning =
            from chain in chains
            where chain.Start.Revision <= revision && revision <= chain.End.Revision
            orderby TimeOf(chain) descending
            select new ChainChoice(chain, chain.FindFirstWith(revision)!);
        var later = chains.Where(chain => chain.Start.Revision > revision).OrderBy(static one => one.Start.Revision);
        return WithFirstEnd([.. spanning]).Concat(NearestOfEachWriter(later));
    }

    // A file has all writes up to its time, so the first one after the point has the state of that point.
    private IEnumerable<ChainChoice> FindTime(DateTimeOffset time)
    {
        var spanning =
            from chain in chains
            where chain.Start.TakenAt <= time
            let last = chain.Files.FirstOrDefault(file => file.TakenAt > time && IsDatedRight(file))
            where last is not null
            orderby last.TakenAt
            select new ChainChoice(chain, last);
        var later = chains.Where(chain => chain.Start.TakenAt > time && IsDatedRight(chain.Start))
            .OrderBy(static chain => chain.Start.TakenAt).ToList();
        var before = later is [] ? Furthest : FindLastBefore(time);
        var hasFound = false;
        foreach (var choice in WithFirstEnd([.. spanning]).Concat(NearestOfEachWriter(later).Where(IsContinuation)))
        {
            hasFound = true;
            yield return choice;
        }

        foreach (var choice in hasFound ? [] : EndsOfFurthest(before))
        {
            yield return choice;
        }

        // A cluster that was restored or rolled back after the point lacks some of the writes before it.
        bool IsContinuation(ChainChoice next)
        {
            if (before is not [var chain, ..])
            {
                return true;
            }

            var revision = chain.Files.Last(file => file.TakenAt <= time).Revision;
            return next.Last.Revision >= revision && continues(next.Last, chain.FindFirstWith(revision)!) != false;
        }
    }

    // The chains that were still being written when the last one before a time began, furthest first.
    private List<BackupChain> FindLastBefore(DateTimeOffset time)
    {
        var begun = Furthest.Where(chain => chain.Start.TakenAt <= time).ToList();
        var lastStart = begun.Max(static chain => (DateTimeOffset?)chain.Start.TakenAt);
        return begun.FindAll(chain => TimeOf(chain) >= lastStart);
    }
}
