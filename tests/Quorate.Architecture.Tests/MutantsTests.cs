namespace Quorate.Architecture.Tests;

/// <summary>
/// A .mutant file injects a bug by replacing some text in a source file. That text must occur exactly once in the
/// source file; otherwise the mutant cannot be applied and tests nothing.
/// </summary>
public sealed class MutantsTests
{
    [Fact]
    public void The_text_of_each_mutant_occurs_once_in_its_file()
    {
        Finding.AssertNone(
            from mutant in Repository.FilesUnder(".mutant", "tests/Quorate.Simulator/mutants")
            let lines = Repository.Lines(mutant)
            let file = lines.First(line => line.StartsWith("file: ", StringComparison.Ordinal))["file: ".Length..]
            let text = TextOf(lines)
            let times = Repository.Exists(file) ? Repository.Read(file).Split(text).Length - 1 : 0
            where times != 1
            select new Finding(mutant, 2, $"its text stands {times} times in {file}"));
    }

    private static string TextOf(string[] lines)
    {
        var from = Array.IndexOf(lines, "--- text") + 1;
        return string.Join('\n', lines[from..Array.IndexOf(lines, "--- replacement")]);
    }
}
