using Quorate.Cli.Common;
using Quorate.Cli.Ctl.Printing;
using Quorate.Client;

namespace Quorate.Cli.Ctl.History;

/// <summary>Prints the preview or the result of a revert, copy or move.</summary>
internal sealed class EditReport(ClientCall call, EditAnswer edit)
{
    private readonly DiffPrinter _printer = new(call);

    /// <summary>What the edit would do, in numbers.</summary>
    public string Plan => $"{CountOf(ChangeKind.Add)} to add, {CountOf(ChangeKind.Change)} to change, "
        + $"{CountOf(ChangeKind.Delete)} to delete{Skipped}";

    private string Skipped => edit.Skipped.Count > 0 ? $", {edit.Skipped.Count} skipped" : "";

    /// <summary>Prints the diff, unless the output is JSON. A dry run lists every key.</summary>
    public void PrintDiff(bool isDryRun)
    {
        if (call.WantsJson)
        {
            return;
        }

        // Limit the printed keys separately for each kind of change, so that a thousand restored keys cannot hide one
        // deletion.
        var keysMax = _printer.Shortens && !isDryRun ? DiffPrinter.KeysMax : int.MaxValue;
        foreach (var group in edit.Differences.GroupBy(ChangeKinds.Of).OrderBy(static group => group.Key))
        {
            foreach (var difference in group.Take(keysMax))
            {
                _printer.Print(difference, group.Key);
            }

            if (group.Count() - keysMax is > 0 and var more)
            {
                _printer.Line($"... and {more} more; -o wide lists all {group.Count()} keys", LineStyle.Dim);
            }
        }

        if (edit.Differences.Any(static difference => difference.ValuesOmitted))
        {
            _printer.Line("Some values are not shown, because the change is large.", LineStyle.Dim);
        }

        foreach (var skipped in edit.Skipped)
        {
            _printer.Line($"! {DiffPrinter.Quote(skipped.Key)} is skipped: its lease {skipped.Lease} has ended");
        }
    }

    /// <summary>Prints the final line, or the JSON object.</summary>
    public Task PrintResultAsync(bool isDryRun)
    {
        if (call.WantsJson)
        {
            var changes = edit.Differences.ToAsyncEnumerable();
            return ChangesJson.PrintAsync(call, edit.Header, changes, ChangesJson.Write, json =>
            {
                EtcdJson.WriteKeys(json, "skipped", edit.Skipped);
                json.WriteNumber("revision", edit.Revision);
            });
        }

        _printer.Line(
            isDryRun ? $"Dry run: {Plan}"
            : edit.Revision == 0 ? $"Nothing to change{Skipped}"
            : $"Wrote revision {edit.Revision}: {CountOf(ChangeKind.Add)} added, {CountOf(ChangeKind.Change)} changed, "
                + $"{CountOf(ChangeKind.Delete)} deleted{Skipped}");
        return Task.CompletedTask;
    }

    private int CountOf(ChangeKind kind) => edit.Differences.Count(difference => ChangeKinds.Of(difference) == kind);
}
