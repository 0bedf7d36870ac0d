using Quorate.Cli.Shell;

namespace Quorate.Cli.Tests.Repl;

public sealed class HistoryFileTests : IDisposable
{
    private readonly TempFolder _directory = new();

    private string Path => System.IO.Path.Combine(_directory, "history");

    [Fact]
    public void History_persists_and_only_its_owner_can_read_it()
    {
        Assert.Empty(new HistoryFile(Path).Load());

        new HistoryFile(Path).Add("kvput 01 02");
        new HistoryFile(Path).Add("kvget 01");

        Assert.Equal(["kvput 01 02", "kvget 01"], new HistoryFile(Path).Load());
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Path));
        }
    }

    [Fact]
    public void Loading_an_oversized_history_file_trims_it_to_the_newest_lines()
    {
        File.WriteAllLines(Path, Enumerable.Range(0, HistoryFile.LinesMax + 5).Select(i => $"line {i}"));

        Assert.Equal("line 5", new HistoryFile(Path).Load()[0]);

        Assert.Equal(HistoryFile.LinesMax, File.ReadAllLines(Path).Length);
    }

    [Fact]
    public void Loading_the_history_file_skips_lines_with_control_characters()
    {
        File.WriteAllLines(Path, ["\u001b[2J", "", "kvget 01"]);

        Assert.Equal(["kvget 01"], new HistoryFile(Path).Load());
    }

    public void Dispose() => _directory.Dispose();
}
