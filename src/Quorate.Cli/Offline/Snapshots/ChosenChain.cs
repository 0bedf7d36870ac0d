using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Text;

namespace Quorate.Cli.Offline.Snapshots;

/// <summary>The chain that the sources of a command lead to, and what the user should know about that choice.</summary>
/// <param name="Chain">The verified files.</param>
/// <param name="Search">The search of the destinations; null if the user named a file.</param>
/// <param name="Notes">Findings about the chain and its neighbors.</param>
internal sealed record ChosenChain(OpenChain Chain, DestinationSearch? Search, List<string> Notes) : IDisposable
{
    /// <exception cref="CommandException">No chain has the point, or the choice needs the user.</exception>
    public static ChosenChain Open(string[] sources, BackupPoint? point, MergeRequest request, CliContext context) =>
        BackupSources.FindFile(sources, context) is { } file
            ? OpenFile(file, point, request, context)
            : OpenDestinations(new DestinationSearch(sources, request, context), point);

    public void PrintNotes(CliContext context)
    {
        Notes.ForEach(note => context.Error.WriteLine(TerminalText.Escape($"note: {note}")));
        Search?.PrintPassedOver();
    }

    public void Dispose() => Chain.Dispose();

    private static ChosenChain OpenDestinations(DestinationSearch search, BackupPoint? point)
    {
        var chain = search.Open(point);
        var chosen = search.Chosen!;
        var coversPoint = point is not null && !point.IsAfter(chosen.End);
        var reason = point is null ? "reaches furthest" : coversPoint ? "covers that point" : "ends before that point";
        List<string> notes = [$"chose {chosen.Source}, which {reason}", .. MergeNotes.OfUnknownFiles(chain)];
        if (point?.Point.Time is not null && !coversPoint)
        {
            notes.Add($"nothing was saved after {chosen.End.State}, so any later writes up to the point are lost");
        }

        return new(chain, search, notes);
    }

    private static ChosenChain OpenFile(string file, BackupPoint? point, MergeRequest request, CliContext context)
    {
        using var folder = new ChangesFolder(file, context);
        OpenChain chain;
        try
        {
            chain = OpenChain.From(file, point, request, context);
        }
        catch (CommandException fault) when (point is not null)
        {
            throw fault.With(new MergeNotes(folder, request, context).AdviseChainWith(point, file));
        }

        try
        {
            var notes = new MergeNotes(folder, request, context);
            if (point is not null)
            {
                notes.RequireChainWith(point, chain);
            }

            return new(chain, Search: null, notes.Of(chain, isNewest: point is null));
        }
        catch
        {
            chain.Dispose();
            throw;
        }
    }
}
