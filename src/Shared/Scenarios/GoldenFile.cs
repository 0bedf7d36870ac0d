namespace Shared;

/// <summary>
/// A golden file: blocks of commands, a line <c>----</c>, and the output up to an empty line. Comments (<c>#</c>) and
/// empty lines between blocks are kept as they are.
/// </summary>
internal static class GoldenFile
{
    public const string Separator = "----";

    /// <summary>The lines of a file with their numbers, without the recorded output.</summary>
    public static IEnumerable<(int Number, string Text)> Read(string text)
    {
        var isOutput = false;
        foreach (var (at, line) in text.ReplaceLineEndings("\n").Split('\n').Select(line => line.Trim()).Index())
        {
            isOutput &= line.Length > 0;
            if (!isOutput)
            {
                yield return (at + 1, line);
            }

            isOutput |= line == Separator;
        }
    }

    public static bool IsCommand(string line) => line is not ("" or Separator or ['#', ..]);

    /// <summary>Runs a file and returns it with the output that the commands give now.</summary>
    public static string Run(string text, Func<string, IEnumerable<string>> execute)
    {
        var result = new List<string>();
        var output = new List<string>();
        foreach (var (_, line) in Read(text))
        {
            result.Add(line);
            if (line == Separator)
            {
                result.AddRange(output);
                output.Clear();
            }
            else if (IsCommand(line))
            {
                output.AddRange(execute(line));
            }
        }

        return output.Count == 0
            ? string.Join('\n', result)
            : throw new ScenarioException($"the last block of commands must end with {Separator}");
    }
}
