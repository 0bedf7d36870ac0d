using System.Text.Json;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.History;

/// <summary>The preview of a revert, copy, move or import. Deletes come first, because they do the most harm.</summary>
internal sealed record EditPreview(int Deleted, int Changed, int Added)
{
    /// <summary>The revision and time that the plan is based on, in words.</summary>
    public string? Basis { get; init; }

    public IReadOnlyList<SkippedKey> Skipped { get; init; } = [];

    /// <summary>The number of further skipped keys, which the server has not listed.</summary>
    public long Unlisted { get; init; }

    public IReadOnlyList<string> Warnings { get; init; } = [];

    public string Counts => $"{Deleted} to delete, {Changed} to change, {Added} to add{SkippedSuffix}";

    public string SkippedSuffix => Skipped.Count > 0 ? $", {Skipped.Count + Unlisted} skipped" : "";

    /// <summary>The last line of a revert, copy or move.</summary>
    /// <param name="isDryRun">Whether it was only previewed.</param>
    /// <param name="revisions">What it wrote, such as "revision 7"; null if it wrote nothing.</param>
    public string DescribeResult(bool isDryRun, string? revisions) =>
        isDryRun ? $"Dry run: {Added} to add, {Changed} to change, {Deleted} to delete{SkippedSuffix}"
        : revisions is null ? $"Nothing to change{SkippedSuffix}"
        : $"Wrote {revisions}: {Added} added, {Changed} changed, {Deleted} deleted{SkippedSuffix}";

    /// <summary>Prints the summary, the changes and the notes, unless the output is JSON.</summary>
    public void Print<T>(
        ClientCall call, IEnumerable<T> changes, Func<T, ChangeKind> kindOf, Action<T> print, bool listsAll)
    {
        if (!call.WantsJson)
        {
            var printer = new DiffPrinter(call);
            printer.Line($"Plan: {Counts}{(Basis is null ? "" : $" ({Basis})")}", LineStyle.Bold);
            PrintGroups(printer, changes.GroupBy(kindOf).OrderByDescending(static group => group.Key), print, listsAll);
            PrintNotes(call, listsAll);
        }
    }

    /// <summary>Prints the skipped keys and the warnings, unless the output is JSON.</summary>
    public void PrintNotes(ClientCall call, bool listsAll)
    {
        if (call.WantsJson)
        {
            return;
        }

        var printer = new DiffPrinter(call);
        PrintGroups(
            printer, Skipped.GroupBy(static skip => skip.Reason),
            skip => printer.Line($"! {DiffPrinter.Quote(skip.Key)} is skipped: {TerminalText.Escape(skip.Message)}"),
            listsAll);
        if (Unlisted > 0)
        {
            printer.Line($"... and {Unlisted} more skipped keys", LineStyle.Dim);
        }

        if (Skipped.Any(static skip => skip.Reason == "leased"))
        {
            printer.Line(
                $"Keys with a lease, such as locks, belong to running programs; see {EditFlags.IncludeLeased}.",
                LineStyle.Dim);
        }

        foreach (var warning in Warnings)
        {
            printer.Line($"Warning: {TerminalText.Escape(warning)}", LineStyle.Bad);
        }
    }

    public void WriteNotes(Utf8JsonWriter json)
    {
        EtcdJson.WriteTexts(json, "warnings", Warnings);
        if (Skipped.Count == 0)
        {
            return;
        }

        json.WriteNumber("skipped_count", Skipped.Count + Unlisted);
        json.WriteStartArray("skipped_keys");
        foreach (var skip in Skipped)
        {
            json.WriteStartObject();
            json.WriteBase64String("key", skip.Key.Span);
            json.WriteString("reason", skip.Reason);
            json.WriteString("message", skip.Message);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    // Each group has its own limit, so that a thousand keys of one kind cannot hide one key of another.
    private static void PrintGroups<T>(
        DiffPrinter printer, IEnumerable<IEnumerable<T>> groups, Action<T> print, bool listsAll)
    {
        var keysMax = printer.Shortens && !listsAll ? DiffPrinter.KeysMax : int.MaxValue;
        foreach (var group in groups)
        {
            foreach (var item in group.Take(keysMax))
            {
                print(item);
            }

            if (group.Count() - keysMax is > 0 and var more)
            {
                printer.Line($"... and {more} more; -o wide lists all {group.Count()} keys", LineStyle.Dim);
            }
        }
    }
}
