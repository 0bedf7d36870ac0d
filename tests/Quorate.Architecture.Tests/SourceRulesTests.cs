using System.Runtime.Versioning;
using System.Text.RegularExpressions;

namespace Quorate.Architecture.Tests;

/// <summary>The rules of STYLE.md that a text search can check.</summary>
public sealed class SourceRulesTests
{
    private const int LinesMax = 600;
    private const int ColumnsMax = 120;

    private static readonly string[] Everywhere = ["src", "tests", "bench", "eng"];

    private static IEnumerable<string> Sources => Repository.FilesUnder(".cs", Everywhere);

    // Each banned word is split into two strings, so that the search does not match this file.
    [Theory]
    [InlineData("#" + "region", "src tests bench eng", "a file that needs folding has two duties")]
    [InlineData("go" + "to ", "src tests bench eng", "loops and methods have names")]
    [InlineData("async" + " void", "src tests bench eng", "nobody can wait for it or see it fail")]
    [InlineData("TO" + "DO", "src tests bench eng", "do it or leave it out")]
    [InlineData("FIX" + "ME", "src tests bench eng", "do it or leave it out")]
    [InlineData("Not" + "ImplementedException", "src tests bench eng", "a stub is not a part")]
    [InlineData("Thread" + ".Sleep", "src tests bench", "wait for what you wait for")]
    [InlineData("Skip" + " =", "tests", "use FactNeeding, which skips only where the test cannot run")]
    [InlineData("#pragma warning" + " disable", "src", "say it to the analyzer once, in .editorconfig")]
    public void Banned_words_do_not_occur(string word, string folders, string because)
    {
        Finding.AssertNone(Finding.InLines(
            Repository.FilesUnder(".cs", folders.Split(' ')),
            line => ContainsWord(line, word) ? $"'{word.Trim()}': {because}" : null));
    }

    [Fact]
    public void No_test_returns_early_on_a_platform_where_it_cannot_run() => Finding.AssertNone(
        from file in Repository.FilesUnder("Tests.cs", "tests")
        where Regex.IsMatch(Repository.Read(file), @"if \(.*(OperatingSystem\.|IsPrivileged).*\s*\{\s*return;")
        select new Finding(file, 1, "passes without running; use FactNeeding"));

    // All bcrypt calls must go through the Bcrypt class, which throws unless it runs on a password hashing thread.
    [Fact]
    public void Only_one_class_calls_the_bcrypt_library() => Assert.Equal(
        ["src/Quorate.Server/Auth/Passwords/Bcrypt.cs"],
        Repository.FilesUnder(".cs", "src").Where(file => Repository.Read(file).Contains("BCrypt.Net")));

    [Fact]
    public void Files_are_within_the_size_limit()
    {
        Finding.AssertNone(
            from file in Sources
            let lines = Repository.Lines(file).Length
            where lines > LinesMax
            select new Finding(file, lines, $"{lines} lines, {LinesMax} at most"));
    }

    [Fact]
    public void Lines_are_within_the_length_limit()
    {
        Finding.AssertNone(Finding.InLines(
            Sources,
            line => line.Length > ColumnsMax ? $"{line.Length} columns, {ColumnsMax} at most" : null));
    }

    [Fact]
    public void Text_files_have_no_tabs_or_trailing_spaces_and_end_with_a_newline()
    {
        string[] endings = [".cs", ".md", ".csproj", ".props", ".targets", ".golden", ".txt"];
        var texts = Repository.Files.Where(file => endings.Contains(Path.GetExtension(file))).ToList();

        Finding.AssertNone(Finding.InLines(
            texts.Where(file => !file.EndsWith(".golden", StringComparison.Ordinal)),
            line => line.Contains('\t') ? "a tab" : line.EndsWith(' ') ? "a space at the end" : null));
        Finding.AssertNone(
            from file in texts
            let text = Repository.Read(file)
            where text.Length == 0 || text[^1] != '\n'
            select new Finding(file, 1, "is empty or does not end with a line feed"));
    }

    [Fact]
    public void No_file_name_has_a_generic_suffix_such_as_Helper_or_Manager()
    {
        var cupboard = new Regex("(Helper|Helpers|Util|Utils|Manager|Base)$");

        Finding.AssertNone(
            from file in Sources
            where cupboard.IsMatch(Path.GetFileNameWithoutExtension(file))
            select new Finding(file, 1, "is a cupboard, not a duty"));
    }

    [Fact]
    public void Namespaces_start_with_the_project()
    {
        // This file is exempt: the compiler recognizes a Lock type only in the System.Threading namespace.
        const string lockOfTests = "tests/Quorate.Threads.Tests/Lock.cs";

        Finding.AssertNone(
            from file in Repository.FilesUnder(".cs", "src", "tests", "bench")
            where file != lockOfTests
            let project = file.Split('/')[1]
            from line in Repository.Lines(file)
            where line.StartsWith("namespace ", StringComparison.Ordinal)
                && !Regex.IsMatch(line, $@"^namespace {Regex.Escape(project)}[.\w]*;$")

                // By convention, extension methods are in the namespace of the framework type that they extend.
                && !(file.EndsWith("Extensions.cs", StringComparison.Ordinal)
                    && Regex.IsMatch(
                        line, @"^namespace (Microsoft\.(Extensions|AspNetCore)\.\w+|(Aspire|Orleans)\.Hosting);$"))
            select new Finding(file, 1, $"'{line}' is not of {project}"));
    }

    [FactNeeding(Needs.Unix)]
    [UnsupportedOSPlatform("windows")]
    public void Scripts_are_executable()
    {
        foreach (var script in (string[])["quorate", ".ci/run", ".ci/packages", "deploy/debian/build.sh"])
        {
            var mode = File.GetUnixFileMode(Path.Combine(Repository.Root, script));
            Assert.True(mode.HasFlag(UnixFileMode.UserExecute), $"{script} cannot be executed");
        }
    }

    private static bool ContainsWord(string line, string word)
    {
        var at = line.IndexOf(word, StringComparison.Ordinal);
        return at >= 0 && (at == 0 || !char.IsLetterOrDigit(line[at - 1]));
    }
}
