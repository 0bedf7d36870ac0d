using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.History;

/// <summary>Prints changes grouped by revision, and says where the list is incomplete.</summary>
/// <param name="call">Supplies the output and its format.</param>
/// <param name="history">The changes.</param>
/// <param name="revisionsMax">How many revisions to print; 0 for all.</param>
internal sealed class HistoryReport(ClientCall call, ChangesAnswer history, long revisionsMax)
{
    private readonly DiffPrinter _printer = new(call);

    // The first revision that was omitted when the output reached revisionsMax; null if none was omitted.
    private long? _next;

    /// <summary>Says how far back the keys of a history can be restored.</summary>
    public static string DescribeReach(ChangesAnswer history) =>
        $"all of these keys can be restored back to revision {history.OldestRevision}"
        + (history.OldestTime is { } time ? $" of {HistoryPoint.AtTime(time)}" : "")
        + "; a narrower prefix may have older history, and `quorate policy set --keep-history` keeps more";

    /// <summary>The author after its kind, so that a user cannot be mistaken for an address or a lease.</summary>
    public static string AuthorOf(KeyChange change) => TerminalText.Escape(change.AuthorKind switch
    {
        ChangeAuthorKind.User => $"user {change.Author}",
        ChangeAuthorKind.Address => $"address {change.Author}",
        ChangeAuthorKind.Lease => $"lease {change.Author} expired",
        ChangeAuthorKind.System => "system",
        _ => "unknown",
    });

    public async Task PrintAsync(KeyRange keys, ChangesOptions filter)
    {
        if (call.WantsJson)
        {
            await ChangesJson.PrintAsync(call, history.Header, ReadAsync(), ChangesJson.Write, json =>
            {
                json.WriteBoolean("more", _next is not null);
                json.WriteNumber("oldest_revision", history.OldestRevision);
                json.WriteString("oldest_time", history.OldestTime is { } time ? $"{HistoryPoint.AtTime(time)}" : null);
            });
            return;
        }

        var last = 0L;
        await foreach (var change in ReadAsync())
        {
            Print(change, last, filter.KeysOnly);
            last = change.Revision;
        }

        var notes = call.Context.Error;
        if (last == 0)
        {
            notes.WriteLine(
                $"no changes found{(keys.IsOneKey ? "; add --prefix for all keys that start with this one" : "")}");
        }

        if (_next is not null && call.WantsTable)
        {
            notes.WriteLine($"there are older changes; use --until {_next} to continue, or --limit 0 for all");
        }
        else if (_next is null && history.OldestRevision > 1 && !(filter.Since?.Revision > history.OldestRevision))
        {
            notes.WriteLine($"history before revision {history.OldestRevision} has been compacted or purged");
        }

        if (call.WantsTable && history.OldestRevision > 1)
        {
            notes.WriteLine(DescribeReach(history));
        }
    }

    private async IAsyncEnumerable<KeyChange> ReadAsync()
    {
        var (last, count) = (0L, 0L);
        await foreach (var change in history.Changes)
        {
            if (change.Revision != last
                && ((revisionsMax > 0 && ++count > revisionsMax) || call.Context.IsOutputClosed()))
            {
                _next = change.Revision;
                yield break;
            }

            last = change.Revision;
            yield return change;
        }
    }

    private void Print(KeyChange change, long last, bool keysOnly)
    {
        if (change.Revision != last)
        {
            if (last != 0)
            {
                _printer.Line("");
            }

            var when = change.Time is { } time ? $"{HistoryPoint.AtTime(time)}" : "unknown";
            _printer.Line($"revision {change.Revision}  {when}  {AuthorOf(change)}", LineStyle.Bold);
        }

        var difference = new KeyDifference(change.Key, change.Before, change.After) { ValuesOmitted = keysOnly };
        _printer.Print(difference, ChangeKinds.Of(change));
        if (change.Omitted > 0)
        {
            _printer.Line(
                $"... and {change.Omitted} more; -o wide lists all {DiffPrinter.KeysMax + change.Omitted} keys",
                LineStyle.Dim);
        }
    }
}
