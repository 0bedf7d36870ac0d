namespace Quorate.EndToEnd.Tests.Tours;

/// <summary>
/// A parsed Markdown page of docs/tours. Three kinds of code block are used:
/// An <c>sh</c> block lists commands. A command's expected output follows it, after two spaces and <c># </c>.
/// A <c>hosts</c> block is the content of /etc/hosts.
/// A <c>prompt A</c> block is an interactive session in a terminal named A. A <c>$ </c> line starts a program. Text
/// after that program's prompt is input, and the lines below it are the complete expected output.
/// </summary>
internal sealed record TourPage(IReadOnlyList<TourCommand> Commands, IReadOnlyList<string> Hosts)
{
    private const string Fence = "```";
    private const string AnswerMark = "  # ";
    private const string WindowMark = "prompt ";
    private const string Opening = "$ ";

    /// <summary>The shell's prompt.</summary>
    public const string Prompt = "KeyValue> ";

    // The languages of Markdown code blocks that are not run. Parse rejects a language that it does not know, so that a
    // mislabeled block of commands cannot go untested.
    private static readonly string[] OnlyShown = ["json", "text", "yaml"];

    /// <summary>Reads a page.</summary>
    /// <exception cref="FormatException">A code block is unclosed or of unknown type; reports its line.</exception>
    public static TourPage Parse(IReadOnlyList<string> lines)
    {
        var commands = new List<TourCommand>();
        var hosts = new List<string>();
        for (var at = 0; at < lines.Count; at++)
        {
            if (!lines[at].StartsWith(Fence, StringComparison.Ordinal))
            {
                continue;
            }

            var (mark, first) = (lines[at][Fence.Length..].Trim(), at + 1);
            at = FindEnd(lines, first);
            var block = lines.Skip(first).Take(at - first).ToList();
            switch (mark)
            {
                case "sh":
                    commands.AddRange(ReadCommands(block, first + 1));
                    break;
                case "hosts":
                    hosts.AddRange(block);
                    break;
                case var _ when mark.StartsWith(WindowMark, StringComparison.Ordinal):
                    commands.AddRange(ReadWindow(block, first + 1, mark[WindowMark.Length..]));
                    break;
                default:
                    if (!OnlyShown.Contains(mark))
                    {
                        throw new FormatException($"line {first}: a block is marked sh, hosts, prompt NAME, "
                            + $"{string.Join(", ", OnlyShown)}; not '{mark}'");
                    }

                    break;
            }
        }

        return commands.Count > 0
            ? new TourPage(commands, hosts)
            : throw new FormatException("line 1: the page has no command");
    }

    private static int FindEnd(IReadOnlyList<string> lines, int from)
    {
        for (var at = from; at < lines.Count; at++)
        {
            if (lines[at].StartsWith(Fence, StringComparison.Ordinal))
            {
                return at;
            }
        }

        throw new FormatException($"line {from}: the block does not end");
    }

    private static IEnumerable<TourCommand> ReadCommands(List<string> block, int firstLine)
    {
        for (var at = 0; at < block.Count; at++)
        {
            if (block[at].Trim().Length == 0)
            {
                continue;
            }

            var (first, end) = (at, DocumentEnd(block[at]));
            while (end is null ? block[at].EndsWith('\\') : block[at] != end)
            {
                at = at + 1 < block.Count
                    ? at + 1
                    : throw new FormatException($"line {firstLine + first}: the command does not end");
            }

            var text = string.Join('\n', block.Skip(first).Take(at - first + 1));
            yield return end is null
                ? Split(text, firstLine + first)
                : new TourCommand(firstLine + first, text, Answer: null);
        }
    }

    private static IEnumerable<TourCommand> ReadWindow(List<string> block, int firstLine, string window)
    {
        for (var at = 0; at < block.Count;)
        {
            var (line, mark) = (block[at], new[] { Opening, Prompt }.FirstOrDefault(block[at].StartsWith));
            if (mark is null)
            {
                throw new FormatException($"line {firstLine + at}: begins neither with '{Opening}' nor '{Prompt}'");
            }

            var answer = block.Skip(at + 1)
                .TakeWhile(next => !next.StartsWith(Prompt, StringComparison.Ordinal))
                .ToList();
            yield return new TourCommand(firstLine + at, line[mark.Length..], string.Join('\n', answer).TrimEnd('\n'))
            {
                Window = window,
                OpensWindow = mark == Opening,
            };
            at += 1 + answer.Count;
        }
    }

    // The delimiter of a here-document, as in <<'EOF'.
    private static string? DocumentEnd(string line)
    {
        var mark = line.IndexOf("<<'", StringComparison.Ordinal);
        return mark < 0 ? null : line[(mark + 3)..].Split('\'')[0];
    }

    private static TourCommand Split(string text, int line)
    {
        var mark = text.LastIndexOf(AnswerMark, StringComparison.Ordinal);
        return mark < 0
            ? new TourCommand(line, text, Answer: null)
            : new TourCommand(line, text[..mark].TrimEnd(), text[(mark + AnswerMark.Length)..]);
    }
}
