using Quorate.Cli.Text;

namespace Quorate.Cli.Ctl.Dumps.Azure;

/// <summary>Chooses among the labels of an export, which usually stand for environments.</summary>
internal static class AzureLabels
{
    private const int ListedMax = 8;

    /// <summary>Returns the labels to read, of which a later one overrides an earlier one.</summary>
    /// <exception cref="InvalidDataException">A label must be chosen, or a chosen one is not in the file.</exception>
    public static List<string> Choose(List<AzureItem> items, IReadOnlyList<string> wanted, DumpNotes notes)
    {
        var found = items.CountBy(static item => item.Label).OrderBy(static one => one.Key, StringComparer.Ordinal)
            .ToList();
        var labels = found.ConvertAll(static one => one.Key);
        var listed = string.Join(", ", found.Take(ListedMax).Select(Describe))
            + (found.Count > ListedMax ? ", ..." : "");
        if (wanted.Count == 0)
        {
            return found.Count <= 1 ? labels : throw new InvalidDataException(
                $"it has several labels: {listed}; choose one with --label NAME, or repeat that to let a later label "
                + "override an earlier one; '' means no label");
        }

        if (wanted.FirstOrDefault(label => !labels.Contains(label)) is { } unknown)
        {
            throw new InvalidDataException($"no item has the label {ExportNotes.Quote(unknown)}; it has {listed}");
        }

        // Applications usually read the settings without a label as defaults.
        var keys = items.Where(item => wanted.Contains(item.Label)).Select(static item => item.Key).ToHashSet();
        var defaults = items.FindAll(item => item.Label is "" && !keys.Contains(item.Key));
        if (defaults.Count > 0)
        {
            notes.Warn(
                defaults[0].Line,
                $"left out {Plural.Of(defaults.Count, "item")} without a label; to use them as defaults, put "
                + "--label '' first");
        }

        return [.. wanted];
    }

    private static string Describe(KeyValuePair<string, int> label) =>
        $"{(label.Key is "" ? "no label" : ExportNotes.Quote(label.Key))} ({label.Value})";
}
