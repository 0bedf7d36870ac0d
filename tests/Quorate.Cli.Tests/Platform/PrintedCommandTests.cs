using Quorate.Cli.Dev;
using Quorate.Cli.Text;
using Quorate.Node;

namespace Quorate.Cli.Tests.Platform;

public sealed class PrintedCommandTests
{
    [TheoryNeeding(Needs.Unix, "bash")]
    [InlineData("my data")]
    [InlineData("100% it's $HOME `id`")]
    [InlineData("a\u001bb")]
    public async Task Shell_reads_back_the_words_that_node_and_command_line_quote(string word)
    {
        using var shell = new ChildProcess(
            ["bash", "-c", $"printf '%s\\n' {ShellLine.Quoted(word)} {TypedCommand.Word(word)}"]);

        Assert.Equal(0, await shell.AwaitExitAsync());
        Assert.Equal([word, word], shell.Lines);
    }

    [Fact]
    public void Examples_for_Windows_name_curl_exe_and_need_no_quotes() => Assert.Equal(
        [
            "curl.exe -s -X PUT 127.0.0.1:2379/key/color -d green",
            "curl.exe -s 127.0.0.1:22379/key/color",
            "curl.exe -s 127.0.0.1:32379/status",
            "$env:QUORATE_ENDPOINTS = '127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379'",
        ],
        new DevExamples(new DevPlan("data", portBase: null), isWindows: true).Lines());

    [Fact]
    public void Examples_for_Windows_give_curl_no_client_certificate() => Assert.DoesNotContain(
        new DevExamples(new DevPlan("data", portBase: null, usesTls: true), isWindows: true).Lines(),
        line => line.StartsWith("curl", StringComparison.Ordinal));
}
