using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Text;
using Quorate.Server;

namespace Quorate.Cli.Offline.Snapshots;

/// <summary>Opens the chain that <see cref="ChainFinder"/> chooses in destinations, and explains the choice.</summary>
internal sealed class DestinationSearch
{
    private readonly CliContext _context;
    private readonly MergeRequest _request;
    private readonly List<BackupChain> _chains = [];
    private readonly List<(string Path, DateTimeOffset ModifiedAt)> _unscheduled = [];

    /// <exception cref="CommandException">A destination cannot be listed, or none has a scheduled backup.</exception>
    public DestinationSearch(IReadOnlyList<string> destinations, MergeRequest request, CliContext context)
    {
        (_context, _request) = (context, request);
        foreach (var location in destinations)
        {
            using var destination = BackupSources.Open(location, context);
            var (chains, unscheduled) = ChangesFolder.Ask(() => BackupChain.List(destination, CancellationToken.None));
            _chains.AddRange(chains);
            _unscheduled.AddRange(unscheduled.Select(file => (destination.PathOf(file.Name), file.ModifiedAt)));
            if (chains is [] && destinations.Count > 1)
            {
                PassedOver.Add((location, "it has no scheduled backups"));
            }
        }

        Finder = request.CreateFinder(_chains, context);
        if (_chains is [])
        {
            var list = ShellLine.Of(context.Called, ["snapshot", "list", destinations[0]]);
            var advice = _unscheduled is [] ? "" : $"; for a manual one, name a file from `{list}`";
            throw new CommandException($"{string.Join(", ", destinations)} has no scheduled backups{advice}")
            {
                Code = "not_found",
            };
        }
    }

    public ChainFinder Finder { get; }

    /// <summary>The chain that <see cref="Open"/> has used.</summary>
    public BackupChain? Chosen { get; private set; }

    /// <summary>What the user might have expected instead, each with the reason against it.</summary>
    public List<(string Path, string Reason)> PassedOver { get; } = [];

    /// <exception cref="CommandException">The choice needs the user, or no chain has the point.</exception>
    public OpenChain Open(BackupPoint? point)
    {
        RequireOneHistory(point);
        List<BackupChain> failed = [];
        CommandException? first = null;
        foreach (var (chain, last) in Finder.Find(point?.Point ?? default))
        {
            try
            {
                var opened = OpenChain.UpTo(last, point, _request, _context);
                Explain(chain, failed, isNewest: point is null);
                return opened;
            }
            catch (CommandException fault)
            {
                first ??= fault;
                failed.Add(chain);
                PassedOver.Add((last.Path, fault.Message));
            }
        }

        throw first is null
            ? CommandException.Usage(
                $"{OpenChain.AtOption} {point!.Revision} is after the last revision, {Finder.Furthest[0].End.Revision}")
            : first.With(AdviseOtherChain(failed, point));
    }

    /// <summary>Opens the oldest backup that is intact; null if the chosen chain has nothing older.</summary>
    public OpenChain? OpenOldest()
    {
        foreach (var chain in _chains.OrderBy(static chain => (chain.Start.TakenAt, chain.Start.Revision)))
        {
            try
            {
                return OpenChain.UpTo(chain.Start, point: null, _request, _context);
            }
            catch (CommandException fault)
            {
                PassedOver.Add(($"{chain.Start.Path} for the oldest point", fault.Message));
            }
        }

        return null;
    }

    public void PrintPassedOver()
    {
        foreach (var (path, reason) in PassedOver.Distinct())
        {
            _context.Error.WriteLine(TerminalText.Escape($"note: passed over {path}: {reason}"));
        }
    }

    private void RequireOneHistory(BackupPoint? point)
    {
        if (Finder.FindRivals() is not [_, ..] rivals)
        {
            return;
        }

        _context.Error.WriteLine("These backups have different histories:");
        foreach (var chain in rivals.Prepend(Finder.Furthest[0]))
        {
            var source = point is null ? chain.Source : Finder.FindInHistoryOf(chain, point.Point)?.Last.Path;
            var command = source is null ? "it does not reach that point" : _request.Suggest(source, _context, point);
            var member = $"{chain.Writer.Member.Value:x16}";
            _context.Error.WriteLine(TerminalText.Escape($"  member {member}, up to {chain.End.State}:"));
            _context.Error.WriteLine(TerminalText.Escape($"    {command}"));
        }

        throw new CommandException(
            "two clusters wrote to the same place, or one has lost writes; run the command above for the history that "
            + "you want. To end this question, move the files of the other histories elsewhere")
        {
            Code = "conflict",
        };
    }

    private void Explain(BackupChain chosen, List<BackupChain> failed, bool isNewest)
    {
        Chosen = chosen;
        PassedOver.AddRange(
            from chain in Finder.LatestOfEachWriter
            where isNewest && chain != chosen && !failed.Contains(chain)
            select (chain.Source, $"it ends at {chain.End.State}"));
        PassedOver.AddRange(
            from file in _unscheduled
            let isNewer = file.ModifiedAt > Finder.TimeOf(chosen)
            where isNewest && (isNewer || file.ModifiedAt >= chosen.Start.TakenAt)
            select (file.Path, $"it is not a scheduled backup{(isNewer ? ", but it is newer" : "")}"));
    }

    private string AdviseOtherChain(List<BackupChain> failed, BackupPoint? point)
    {
        var oldest = _chains.MinBy(static chain => chain.Start.TakenAt)!.Start;
        if (point?.IsAfter(oldest) == false)
        {
            return $". The oldest backup has {oldest.State}";
        }

        var next = Finder.Furthest.Except(failed).FirstOrDefault(chain => point is null || point.IsAfter(chain.End));
        return next is null
            ? ""
            : $". Another backup reaches {next.End.State}: run `{_request.Suggest(next.Source, _context)}`";
    }
}
