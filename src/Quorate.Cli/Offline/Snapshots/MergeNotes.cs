using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Server;

namespace Quorate.Cli.Offline.Snapshots;

/// <summary>Finds the saved writes that the user's choice of a file leaves out.</summary>
internal sealed class MergeNotes
{
    private readonly ChangesFolder _folder;
    private readonly MergeRequest _request;
    private readonly CliContext _context;
    private readonly ChainFinder _others;
    private readonly string? _listingError;

    public MergeNotes(ChangesFolder folder, MergeRequest request, CliContext context)
    {
        (_folder, _request, _context) = (folder, request, context);
        List<BackupChain> chains = [];
        try
        {
            chains = folder.ListChains();
        }
        catch (CommandException fault)
        {
            _listingError = fault.Message;
        }

        _others = request.CreateFinder(chains, context);
    }

    /// <summary>Returns the position of the first file after the last rollback; 0 if there was none.</summary>
    public static int FindLastBranch(List<ChangesName> names) =>
        Enumerable.Range(0, names.Count).LastOrDefault(at => at > 0 && names[at].Revision < names[at - 1].Revision);

    /// <summary>Names a file in the chain's folder that is neither a base nor an increment.</summary>
    public static IEnumerable<string> OfUnknownFiles(OpenChain chain) => chain.Files
        .Where(static file => !file.Name.StartsWith('.') && ChangesName.Parse(file.Name) is null).Take(1)
        .Select(file => $"{file.Name} in {chain.Folder.Location} was ignored, because Quorate did not name it");

    /// <summary>Returns the end of an error, which names another chain that has a point; empty if none does.</summary>
    public string AdviseChainWith(BackupPoint point, string source) =>
        _others.Find(point.Point).FirstOrDefault(one => one.Chain.Source != source && one.Last.Path != source)
            is { } other
            ? $". Another backup may have that point: run `{_request.Suggest(other.Last.Path, _context, point)}`"
            : "";

    /// <exception cref="CommandException">The chain ends before the point, and another one continues it.</exception>
    public void RequireChainWith(BackupPoint point, OpenChain chain)
    {
        var mayEndEarly = point.Point.Time is { } time && chain.Revision == chain.State.Revision.Value
            && !(chain.TakenAt > time && chain.TakenAt <= _context.Time.GetUtcNow());
        if (mayEndEarly && _others.Find(point.Point).FirstOrDefault() is var (_, last)
            && last.Revision > chain.Revision)
        {
            throw CommandException.Usage(
                $"this backup ends at revision {chain.Revision}, which may be before that point. Another one reaches "
                + $"{last.State}: run `{_request.Suggest(last.Path, _context, point)}`");
        }
    }

    /// <summary>Returns the notes for a chain. With <paramref name="isNewest"/>, they name later chains too.</summary>
    public List<string> Of(OpenChain chain, bool isNewest)
    {
        var names = ChangesName.Of(chain.Files);
        List<string> later = isNewest ? [.. OfLaterChains(chain)] : [];
        List<string> notes = [.. OfUnknownFiles(chain)];
        if (names is [] && later is [])
        {
            notes.Add($"{_folder.Location} has no changes; they are saved only with --backup-changes-interval");
        }

        if (_folder.Named is null && names.Take(FindLastBranch(names)).MaxBy(static name => name.Revision) is { } top)
        {
            notes.Add(
                $"the revision fell from {top.Revision} after {top.TakenAt.UtcDateTime:s}Z, as when disks are rolled "
                + $"back; for the writes that were lost then, run `{_request.Suggest(_folder.PathOf(top), _context)}`");
        }

        return [.. notes, .. later];
    }

    // In a directory each member has its own changes, and the newest backup may be from the member that failed first.
    private IEnumerable<string> OfLaterChains(OpenChain chain)
    {
        if (_listingError is not null)
        {
            yield return $"other backups may have later writes, but they could not be listed: {_listingError}";
        }

        // The backups of an earlier cluster may have higher revisions, but they are older.
        var takenAt = chain.TakenAt <= _context.Time.GetUtcNow() ? chain.TakenAt.Value : DateTimeOffset.MinValue;
        var later = _others.Furthest.Where(other => _others.TimeOf(other) >= takenAt).ToList();
        if (later.Find(other => other.End.Revision > chain.Revision) is { } further)
        {
            yield return $"another backup has later writes, up to {further.End.State}; to keep them, run "
                + $"`{_request.Suggest(further.Source, _context)}`";
        }

        var lower = later.Where(other => other.End.Revision < chain.Revision).MaxBy(_others.TimeOf);
        if (lower is not null && _others.TimeOf(lower) > (chain.TakenAt ?? DateTimeOffset.MaxValue))
        {
            yield return $"another backup is newer, but ends at {lower.End.State}, so it may be from another cluster; "
                + $"for that one, run `{_request.Suggest(lower.Source, _context)}`";
        }
    }
}
