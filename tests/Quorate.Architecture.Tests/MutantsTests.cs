using System.Text.RegularExpressions;

namespace Quorate.Architecture.Tests;

/// <summary>
/// A .mutant file injects a bug by replacing some text in a source file. That text must occur exactly once in the
/// source file, and the tests that the mutant names must exist; otherwise it tests nothing.
/// </summary>
public sealed partial class MutantsTests
{
    private static IEnumerable<string> Mutants => Repository.FilesUnder(".mutant", "tests/Quorate.Simulator/mutants");

    [Fact]
    public void The_text_of_each_mutant_occurs_once_in_its_file()
    {
        Finding.AssertNone(
            from mutant in Mutants
            let lines = Repository.Lines(mutant)
            let file = lines.First(line => line.StartsWith("file: ", StringComparison.Ordinal))["file: ".Length..]
            let text = TextOf(lines)
            let times = Repository.Exists(file) ? Repository.Read(file).Split(text).Length - 1 : 0
            where times != 1
            select new Finding(mutant, 2, $"its text stands {times} times in {file}"));
    }

    [Fact]
    public void The_tests_that_each_mutant_names_exist()
    {
        var methods = Repository.FilesUnder("Tests.cs", "tests").SelectMany(PublicMethodsOf).ToList();

        Finding.AssertNone(
            from mutant in Mutants
            from line in Repository.Lines(mutant).Where(line => line.StartsWith("tests: ", StringComparison.Ordinal))
            let tests = line["tests: ".Length..]
            where !methods.Exists(method => method.StartsWith(tests, StringComparison.Ordinal))
            select new Finding(mutant, 3, $"no test's full name starts with {tests}"));
    }

    // Returns full names, taking the name of the class from that of the file.
    private static IEnumerable<string> PublicMethodsOf(string file)
    {
        var source = Repository.Read(file);
        var type = $"{Namespace().Match(source).Groups[1]}.{Path.GetFileNameWithoutExtension(file)}";
        return PublicMethod().Matches(source).Select(method => $"{type}.{method.Groups[1]}");
    }

    private static string TextOf(string[] lines)
    {
        var from = Array.IndexOf(lines, "--- text") + 1;
        return string.Join('\n', lines[from..Array.IndexOf(lines, "--- replacement")]);
    }

    [GeneratedRegex(@"^namespace ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Namespace();

    [GeneratedRegex(@"public (?:void|Task|async Task) (\w+)\(")]
    private static partial Regex PublicMethod();
}
