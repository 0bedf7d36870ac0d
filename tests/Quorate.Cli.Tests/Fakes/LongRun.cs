using System.Text;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Tests.Fakes;

/// <summary>A command that runs until Ctrl-C, and its output so far.</summary>
internal sealed class LongRun : IDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly SharedOutput _output = new();
    private readonly SharedOutput _error = new();
    private readonly Task<int> _exit;

    private LongRun(string[] words, string input, string[] environment, bool isTerminal = false)
    {
        var context = new CliContext
        {
            Out = WriterOf(_output),
            Error = TextWriter.Synchronized(WriterOf(_error)),
            RawOut = _output,
            RawIn = new MemoryStream(Encoding.UTF8.GetBytes(input)),
            OutputIsTerminal = isTerminal,
            IsInteractive = false,
            Environment = TestRun.EnvironmentOf(environment),
            OnStop = stop => _stop.Token.Register(stop),
        };
        _exit = Task.Factory.StartNew(
            () => QuorateCommand.Run(words, context),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
    }

    public static LongRun Start(RealNode node, params string[] words) => StartWith(node, "", words);

    /// <summary>Starts a command at an endpoint, with long timeouts unless other variables are given.</summary>
    public static LongRun StartAt(string endpoint, string[] words, string[]? environment = null) =>
        new(["--endpoints", endpoint, .. words], "", environment ?? TestRun.LongTimeouts);

    /// <summary>Starts a command with the given standard input.</summary>
    public static LongRun StartWith(RealNode node, string input, params string[] words) =>
        new(["--endpoints", node.Endpoint, .. words], input, TestRun.LongTimeouts);

    public static LongRun StartOnTerminal(RealNode node, params string[] words) =>
        new(["--endpoints", node.Endpoint, .. words], "", [.. TestRun.LongTimeouts, "TERM=xterm"], isTerminal: true);

    /// <summary>Waits until the command has printed the text.</summary>
    public Task AwaitAsync(string text) => AwaitAsync(_output, text);

    /// <summary>Waits until the command has printed the text to standard error.</summary>
    public Task AwaitErrorAsync(string text) => AwaitAsync(_error, text);

    /// <summary>Presses Ctrl-C, and waits until the command exits.</summary>
    public Task<TestRun> StopAsync()
    {
        _stop.Cancel();
        return EndAsync();
    }

    /// <summary>Waits until the command exits by itself.</summary>
    public async Task<TestRun> EndAsync() => new(await _exit.WaitAsync(Wait.Limit), $"{_output}", $"{_error}");

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    private static StreamWriter WriterOf(Stream stream) =>
        new(stream, new UTF8Encoding(encoderShouldEmitUTF8Identifier: false)) { AutoFlush = true, NewLine = "\n" };

    private Task AwaitAsync(SharedOutput printed, string text) => Wait.UntilAsync(() =>
    {
        // Read the state first, because the command may print the text and exit at any time.
        var hasExited = _exit.IsCompleted;
        var isPrinted = $"{printed}".Contains(text, StringComparison.Ordinal);
        Assert.True(isPrinted || !hasExited, $"It ended, and printed:\n{_output}{_error}");
        return isPrinted;
    });
}
