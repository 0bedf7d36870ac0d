using Quorate.Cli.Dev;

namespace Quorate.Cli.Tests.Dev;

public sealed class DevWordsTests
{
    private const string Commands =
        "commands: kill NODE, start NODE, pause NODE, resume NODE, isolate NODE, reconnect NODE, status, quit";

    [Theory]
    [InlineData("kill n9", "unknown node 'n9'; the nodes are n1, n2, n3")]
    [InlineData("kill", "usage: kill NODE; the nodes are n1, n2, n3")]
    [InlineData("start n1 n2", "usage: start NODE; the nodes are n1, n2, n3")]
    [InlineData("isolate", "usage: isolate NODE; the nodes are n1, n2, n3")]
    [InlineData("klil n1", "unknown command 'klil', did you mean 'kill'?")]
    [InlineData("status n1", Commands)]
    [InlineData("make coffee", Commands)]
    public void An_invalid_command_is_explained(string line, string expected) =>
        Assert.Equal(expected, DevWords.Explain(line.Split(' '), ["n1", "n2", "n3"]));

    [Theory]
    [InlineData("2026-11-21T03:08:22.824Z info  became leader", "03:08:22.824 info  became leader")]
    [InlineData("   at Some.Method()", "   at Some.Method()")]
    [InlineData("", "")]
    public void The_date_is_removed_from_a_log_line(string line, string expected) =>
        Assert.Equal(expected, DevWords.WithoutDate(line));

    [Theory]
    [InlineData("2026-11-21T03:08:22.824Z info  became leader", true)]
    [InlineData("2026-11-21T03:08:22.824Z debug sent a vote", true)]
    [InlineData("""{"ts":"2026-11-21T03:08:22.824Z","level":"info","msg":"became leader"}""", true)]
    [InlineData("""{"ts":"2026-11-21T03:08:22.824Z","level":"warn","level":"info"}""", false)]
    [InlineData("2026-11-21T03:08:22.824Z warn  key 03:08Z info is large", false)]
    [InlineData("2026-11-21T03:08:22.824Z error the disk failed", false)]
    [InlineData("quorate serve: info is not a directory", false)]
    [InlineData("   at Some.Method()", false)]
    public void Only_log_entries_below_warning_are_routine(string line, bool expected) =>
        Assert.Equal(expected, DevWords.IsRoutine(line));
}
