using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;
using Quorate.Cli.Platform;
using Quorate.Cli.Serve.Logging;
using Quorate.Node;

namespace Quorate.Cli.Tests;

public sealed class LogFormatTests
{
    private static FakeTimeProvider FixedTime => new(new DateTimeOffset(2026, 1, 31, 12, 0, 0, 123, TimeSpan.Zero));

    [Fact]
    public void A_line_has_time_level_and_message()
    {
        Assert.Equal("2026-01-31T12:00:00.123Z info  became leader in term 3\n", Line("became leader in term 3"));
    }

    [Fact]
    public void Exception_logs_only_its_message_unless_stack_traces_are_enabled()
    {
        var failed = new InvalidOperationException("the disk is gone");

        Assert.Equal("2026-01-31T12:00:00.123Z info  stopped: the disk is gone\n", Line("stopped", failed));
        Assert.Contains("System.InvalidOperationException", Line("stopped", failed, withStacks: true));
    }

    [Fact]
    public void Client_input_cannot_forge_a_log_line()
    {
        Assert.Equal("2026-01-31T12:00:00.123Z info  key a fatal [31m\n", Line("key a\nfatal\u001b[31m"));
    }

    [Fact]
    public void Json_log_line_has_a_named_field_for_each_message_parameter()
    {
        KeyValuePair<string, object?>[] values = [new("Term", 3), new("{OriginalFormat}", "leads in term {Term}")];
        var formatter = new JsonLineFormatter(Options(withStacks: false), FixedTime);

        var line = Write(formatter, values, "leads in term 3");

        Assert.Equal(
            """{"ts":"2026-01-31T12:00:00.123Z","level":"info","logger":"Quorate.Node","msg":"leads in term 3","""
                + "\"term\":\"3\"}\n",
            line);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Unexpected_fatal_error_has_its_stacks_and_the_build_but_not_the_messages_of_its_causes(bool isJson)
    {
        var cause = Assert.Throws<FormatException>(() => int.Parse("hunter2"));

        var entry = Fatal(new NodeFailedException(new ArgumentException("bad state", cause)), isJson);

        Assert.Contains($"{CliVersion.Line}, .NET {Environment.Version}", entry);
        Assert.Contains("Caused by System.FormatException", entry);
        Assert.Contains($"   at {typeof(LogFormatTests)}.", entry);
        Assert.Contains("hunter2", cause.Message);
        Assert.DoesNotContain("hunter2", entry);
        Assert.Equal(isJson, !entry.TrimEnd().Contains('\n'));
        Assert.True(Crashes.AppearIn(entry));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Fatal_disk_error_has_no_stack(bool isJson)
    {
        var cause = Assert.ThrowsAny<IOException>(() => File.ReadAllText($"{Guid.NewGuid()}"));

        var entry = Fatal(new NodeFailedException(cause), isJson);

        Assert.Contains("Could not find", entry);
        Assert.DoesNotContain("   at ", entry);
        Assert.False(Crashes.AppearIn(entry));
    }

    private static string Fatal(Exception fault, bool isJson)
    {
        var options = Options(withStacks: false);
        ConsoleFormatter formatter =
            isJson ? new JsonLineFormatter(options, FixedTime) : new LineFormatter(options, FixedTime);
        return Write(formatter, "", "Fatal error", fault, LogLevel.Critical);
    }

    private static string Line(string message, Exception? exception = null, bool withStacks = false) =>
        Write(new LineFormatter(Options(withStacks), FixedTime), message, message, exception);

    private static string Write<T>(
        ConsoleFormatter formatter, T state, string message, Exception? exception = null,
        LogLevel level = LogLevel.Information)
    {
        var output = new StringWriter { NewLine = "\n" };
        var entry = new LogEntry<T>(level, "Quorate.Node", default, state, exception, (_, _) => message);
        formatter.Write(in entry, scopeProvider: null, output);
        return output.ToString();
    }

    private static IOptions<LineFormatterOptions> Options(bool withStacks) =>
        Microsoft.Extensions.Options.Options.Create(new LineFormatterOptions { WithStacks = withStacks });
}
