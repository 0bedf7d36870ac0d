using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.History;

/// <summary>
/// Prints changed keys like <c>import --dry-run</c>: + for added, - for deleted and ~ for modified. Special characters
/// are always escaped.
/// </summary>
internal sealed class DiffPrinter(ClientCall call)
{
    /// <summary>The maximum number of keys to print when the output is shortened.</summary>
    public const int KeysMax = 10;

    private const int ValueBytesMax = 60;
    private const int ContextBytes = 20;
    private const int ContextLines = 2;
    private const string Indent = "    ";

    /// <summary>Whether long values and lists are shortened, as they are on a terminal.</summary>
    public bool Shortens => call.WantsTable && call.Form != OutputFormat.Wide;

    public static string Quote(Bytes bytes) => QuotedBytes.Write(bytes.Span, onlyAscii: false);

    public void Line(string text, LineStyle style = LineStyle.Plain) =>
        call.Context.Out.WriteLine(new ScreenLine(text, style).Painted(call.Context.HasColor));

    public void Print(KeyDifference difference, ChangeKind kind)
    {
        var (key, before, after) = difference;
        var (mark, style) = kind switch
        {
            ChangeKind.Add => ('+', LineStyle.Good),
            ChangeKind.Delete => ('-', LineStyle.Bad),
            _ => ('~', LineStyle.Literal),
        };
        var lines = CompareLines(before, after);
        var values = difference.ValuesOmitted || lines is not null ? "" : ValuesOf(before, after);
        Line($"{mark} {Quote(key)}{values}{LeaseOf(before, after)}", style);
        PrintLines(lines ?? []);
    }

    /// <summary>Prints a difference, and optionally the warning of <see cref="ValueReview"/>.</summary>
    public void Print(KeyDifference difference, bool warns)
    {
        Print(difference, ChangeKinds.Of(difference));
        if (warns && difference is { ValuesOmitted: false, After.Value: var value })
        {
            var before = ValueReview.TraitsOf((difference.Before?.Value ?? Bytes.Empty).Span);
            Warn(difference.Key, ValueReview.Describe(before, ValueReview.TraitsOf(value.Span)));
        }
    }

    /// <summary>Prints a warning, if there is one, below its key. A script gets it on standard error.</summary>
    public void Warn(Bytes key, string? warning)
    {
        if (warning is not null && call.WantsTable)
        {
            Line($"{Indent}Warning: {warning}", LineStyle.Bold);
        }
        else if (warning is not null)
        {
            call.Context.Warn($"{Quote(key)}: {warning}");
        }
    }

    // Returns a line diff if both values are text, they differ, and either has several lines; otherwise null.
    private static List<(char Mark, string Text)>? CompareLines(KeyValue? before, KeyValue? after) =>
        before is not null && after is not null && before.Value != after.Value
        && PlainText.Of(before.Value.Span) is { } old && PlainText.Of(after.Value.Span) is { } now
        && (old.TrimEnd().Contains('\n') || now.TrimEnd().Contains('\n'))
            ? LineDiff.Compute(old.Split('\n'), now.Split('\n'))
            : null;

    private void PrintLines(List<(char Mark, string Text)> lines)
    {
        var last = -1;
        foreach (var (i, (mark, text)) in lines.Index())
        {
            var near = lines.Take(i + ContextLines + 1).Skip(i - ContextLines);
            if (near.All(static line => line.Mark == ' ') || (i == lines.Count - 1 && (mark, text) is (' ', "")))
            {
                continue;
            }

            if (last >= 0 && last < i - 1)
            {
                Line($"{Indent}...", LineStyle.Dim);
            }

            var style = mark switch { '+' => LineStyle.Good, '-' => LineStyle.Bad, _ => LineStyle.Dim };
            var shown = call.WantsTable && mark != ' ' && ValueReview.NeedsQuotes(text)
                ? Quote(text)
                : TerminalText.EscapeLines(text);
            Line($"{Indent}{mark} {shown}", style);
            last = i;
        }
    }

    private string ValuesOf(KeyValue? before, KeyValue? after)
    {
        if (before is null || after is null || before.Value == after.Value)
        {
            return (after ?? before) is { } only ? $" = {Show(only.Value, start: 0)}" : "";
        }

        var start = Math.Max(0, before.Value.Span.CommonPrefixLength(after.Value.Span) - ContextBytes);
        return $" = {Show(before.Value, start)} -> {Show(after.Value, start)}";
    }

    private string Show(Bytes value, int start)
    {
        if (!Shortens || value.Length <= ValueBytesMax)
        {
            return Quote(value);
        }

        (start, var end) = (CharacterStart(value, start), CharacterStart(value, start + ValueBytesMax));
        return $"{(start > 0 ? "..." : "")}{Quote(value.Memory[start..end])}{(end < value.Length ? "..." : "")} "
            + $"({value.Length} bytes)";
    }

    // Moves an index back to the start of its UTF-8 character, which is at most three bytes earlier.
    private static int CharacterStart(Bytes value, int at) => at >= value.Length
        ? value.Length
        : Math.Max(0, Math.Max(at - 3, value.Span[..(at + 1)].LastIndexOfAnyExceptInRange((byte)0x80, (byte)0xbf)));

    private static string LeaseOf(KeyValue? before, KeyValue? after) =>
        before is not null && after is not null && before.Lease != after.Lease
            ? $" (lease {NameOf(before.Lease)} -> {NameOf(after.Lease)})"
            : (after ?? before)?.Lease is { } lease && lease != LeaseId.None ? $" (lease {lease})" : "";

    private static string NameOf(LeaseId lease) => lease == LeaseId.None ? "none" : $"{lease}";
}
