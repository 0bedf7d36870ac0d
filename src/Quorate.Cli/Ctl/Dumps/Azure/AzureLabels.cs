namespace Quorate.Cli.Ctl.Dumps.Azure;

/// <summary>Chooses among the labels of an export, which usually stand for environments.</summary>
internal static class AzureLabels
{
    private const int ListedMax = 8;

    /// <summary>Returns the labels to read, of which a later one overrides an earlier one.</summary>
    /// <exception cref="InvalidDataException">A label must be chosen, or a chosen one is not in the file.</exception>
    public static List<string> Choose(List<AzureItem> items, IReadOnlyList<string> wanted, DumpNotes notes)
    {
        var labels = items.Select(static item => item.Label).Distinct().ToList();
        if (wanted.Count == 0 || items.Count == 0)
        {
            return labels.Count <= 1 ? labels : throw new InvalidDataException(
                $"it has several labels: {Describe(items)}; choose one with --label NAME, or repeat that to let a "
                + "later label override an earlier one; '' means no label");
        }

        if (wanted.FirstOrDefault(label => !labels.Contains(label)) is { } unknown)
        {
            throw new InvalidDataException(
                $"no item has the label {ExportNotes.Quote(unknown)}; it has {Describe(items)}");
        }

        // The application may need these: they could be its defaults, or have a mistyped label.
        var keys = items.Where(item => wanted.Contains(item.Label)).Select(static item => item.Key).ToHashSet();
        var missing = items.FindAll(item => !keys.Contains(item.Key));
        if (missing.Count > 0)
        {
            var hasDefaults = missing.Exists(static item => item.Label is "");
            notes.Warn(
                missing[0].Line,
                $"left out keys that have only other labels: {Describe(missing)}"
                + (hasDefaults ? "; to use those without a label as defaults, put --label '' first" : ""));
        }

        return [.. wanted];
    }

    // Lists the labels of some items, each with its number of items.
    private static string Describe(List<AzureItem> items)
    {
        var labels = items.CountBy(static item => item.Label).OrderBy(static one => one.Key, StringComparer.Ordinal)
            .Select(static one => $"{(one.Key is "" ? "no label" : ExportNotes.Quote(one.Key))} ({one.Value})")
            .ToList();
        return string.Join(", ", labels.Take(ListedMax)) + (labels.Count > ListedMax ? ", ..." : "");
    }
}
