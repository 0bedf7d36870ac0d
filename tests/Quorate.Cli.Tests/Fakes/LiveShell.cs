using System.Collections.Concurrent;
using System.Text;
using System.Text.RegularExpressions;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Tests.Fakes;

/// <summary>
/// A shell that a test drives line by line, on an 80-column terminal or through pipes. It waits for output instead of
/// sleeping, and the shell's timeouts are too long to expire.
/// </summary>
internal sealed class LiveShell : IAsyncDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private readonly BlockingCollection<char> _typed = [];
    private readonly SharedOutput _output = new();
    private readonly Task<int> _exit;
    private int _linesAsked;
    private int _rowsTaken;

    private LiveShell(RealNode node, string? variable)
    {
        IsTerminal = variable is not null;
        var text = TextWriter.Synchronized(new StreamWriter(_output) { AutoFlush = true, NewLine = "\n" });
        var context = new CliContext
        {
            Out = text,
            Error = text,
            RawOut = _output,
            RawIn = new Input(this),
            OutputIsTerminal = IsTerminal,
            IsInteractive = IsTerminal,
            Environment = TestRun.EnvironmentOf([.. TestRun.LongTimeouts, "TERM=xterm", $"{variable}=1"]),
            ReadKey = () => new TypedKeys($"{_typed.Take()}").Read(),
        };
        string[] words = ["shell", "--endpoints", node.Endpoint];
        _exit = OnOwnThread(() => QuorateCommand.Run(words, context));
    }

    public bool IsTerminal { get; }

    // The shell's output as screen rows. Port numbers and Raft terms vary between runs, so they are replaced with fixed
    // text. An unfinished escape sequence at the end is dropped.
    private string[] Rows
    {
        get
        {
            var text = Regex.Replace($"{_output}", @"\e(\[\d*)?\z", "");
            text = Regex.Replace(Regex.Replace(text, @"\) t\d+ ", ") t2 "), @"(?<=127\.0\.0\.1:)\d+", "PORT");
            text = text.Replace(CliVersion.Number, "VERSION", StringComparison.Ordinal);
            return TerminalScreen.Of(text, IsTerminal ? 80 : 400).Split('\n')[..^1];
        }
    }

    /// <summary>Starts a shell and waits until it is ready for input.</summary>
    /// <param name="node">The node to connect to.</param>
    /// <param name="variable">
    /// Null runs the shell on pipes. Any other value runs it on a terminal, and names an environment variable to set
    /// to 1; an empty string sets none.
    /// </param>
    public static async Task<LiveShell> StartAsync(RealNode node, string? variable)
    {
        var shell = new LiveShell(node, variable);
        await shell.AwaitPromptAsync(0, 0);
        return shell;
    }

    /// <summary>Types without waiting.</summary>
    public void Type(string keys) => keys.ToList().ForEach(_typed.Add);

    /// <summary>Enters lines, waiting after each until the shell is ready for input.</summary>
    public async Task EnterAsync(params string[] lines)
    {
        foreach (var line in lines)
        {
            var (rows, asked) = (Rows.Length, Volatile.Read(ref _linesAsked));
            Type($"{line}\n");
            await AwaitPromptAsync(rows, asked);
        }
    }

    /// <summary>
    /// Waits until the shell has printed the text. Returns immediately if <c>onlyAtTerminal</c> is set and the shell is
    /// running on pipes.
    /// </summary>
    public Task SeeAsync(string text, bool onlyAtTerminal = false) => AwaitAsync(() =>
        (onlyAtTerminal && !IsTerminal)
        || Plain(string.Concat(Rows.Skip(_rowsTaken))).Contains(text, StringComparison.Ordinal));

    /// <summary>The output since the last capture, including the current input line.</summary>
    public string TakePicture()
    {
        var rows = Rows;
        var picture = string.Join('\n', rows[_rowsTaken..]);
        _rowsTaken = rows.Length - (IsTerminal || rows is [""] ? 1 : 0);
        return picture;
    }

    public async ValueTask DisposeAsync()
    {
        _typed.CompleteAdding();
        await _exit.WaitAsync(Limit);
    }

    private static string Plain(string row) => Regex.Replace(row, "‹.*?›", "");

    private static Task<int> OnOwnThread(Func<int> blocking) =>
        Task.Factory.StartNew(blocking, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private Task AwaitPromptAsync(int rows, int asked) => AwaitAsync(() => IsTerminal
        ? Rows is var now && now.Length > rows && Regex.IsMatch(Plain(now[^1]), @"^\S+( t2 r\d+)?( tx)?> ?$")
        : Volatile.Read(ref _linesAsked) > asked);

    private async Task AwaitAsync(Func<bool> condition)
    {
        using var limit = new CancellationTokenSource(Limit);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        for (var seen = (-1L, -1); ; await timer.WaitForNextTickAsync())
        {
            var now = (_output.Length, Volatile.Read(ref _linesAsked));
            if (now != seen && condition())
            {
                return;
            }

            seen = now;
            if (_exit.IsCompleted || limit.IsCancellationRequested)
            {
                Assert.Fail($"The shell shows:\n{string.Join('\n', Rows)}\n{_exit.Exception}");
            }
        }
    }

    // The shell's piped standard input, which returns one line per read. When the shell reads again, the test knows
    // that the previous line's commands have finished.
    private sealed class Input(LiveShell shell) : MemoryStream
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            new(OnOwnThread(() =>
            {
                Interlocked.Increment(ref shell._linesAsked);
                var line = string.Concat(shell._typed.GetConsumingEnumerable().TakeWhile(key => key != '\n'));
                return shell._typed.IsCompleted ? 0 : Encoding.UTF8.GetBytes($"{line}\n", buffer.Span);
            }));
    }
}
