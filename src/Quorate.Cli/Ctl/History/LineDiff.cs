namespace Quorate.Cli.Ctl.History;

/// <summary>Compares two texts line by line, using their longest common subsequence.</summary>
internal static class LineDiff
{
    // The size limit of the comparison table (old lines times new lines). Above it, all lines between the first and the
    // last difference are shown as replaced.
    private const long CellsMax = 4_000_000;

    /// <summary>All lines, each marked as removed (<c>-</c>), added (<c>+</c>) or unchanged (a space).</summary>
    public static List<(char Mark, string Text)> Compute(string[] before, string[] after)
    {
        var head = before.AsSpan().CommonPrefixLength(after);
        var tail = before.Skip(head).Reverse().Zip(after.Skip(head).Reverse())
            .TakeWhile(static pair => pair.First == pair.Second).Count();
        var (old, now) = (before[head..^tail], after[head..^tail]);
        var middle = (long)old.Length * now.Length > CellsMax ? Mark('-', old).Concat(Mark('+', now)) : Align(old, now);
        return [.. Mark(' ', before[..head]), .. middle, .. Mark(' ', before[^tail..])];
    }

    private static IEnumerable<(char, string)> Mark(char mark, string[] lines) => lines.Select(line => (mark, line));

    private static IEnumerable<(char, string)> Align(string[] old, string[] now)
    {
        var common = new int[old.Length + 1, now.Length + 1];
        for (var i = old.Length - 1; i >= 0; i--)
        {
            for (var j = now.Length - 1; j >= 0; j--)
            {
                common[i, j] = old[i] == now[j]
                    ? common[i + 1, j + 1] + 1
                    : Math.Max(common[i + 1, j], common[i, j + 1]);
            }
        }

        for (var (i, j) = (0, 0); i < old.Length || j < now.Length;)
        {
            var mark = i == old.Length ? '+'
                : j == now.Length ? '-'
                : old[i] == now[j] ? ' '
                : common[i + 1, j] >= common[i, j + 1] ? '-' : '+';
            yield return (mark, mark == '+' ? now[j] : old[i]);
            (i, j) = (mark == '+' ? i : i + 1, mark == '-' ? j : j + 1);
        }
    }
}
