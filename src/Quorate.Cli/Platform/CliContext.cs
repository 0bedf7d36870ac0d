using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Quorate.Cli.Platform;

/// <summary>A command's only access to its process environment, so that tests can run commands in process.</summary>
internal sealed record CliContext
{
    public required TextWriter Out { get; init; }

    public required TextWriter Error { get; init; }

    /// <summary>Standard output for bytes: values need not be text.</summary>
    public required Stream RawOut { get; init; }

    public required Stream RawIn { get; init; }

    /// <summary>Whether standard output is a terminal, where tables are the default.</summary>
    public required bool OutputIsTerminal { get; init; }

    /// <summary>Whether the output pipe was closed, for example by <c>head</c>.</summary>
    public Func<bool> IsOutputClosed { get; init; } = static () => false;

    /// <summary>Whether both standard input and standard output are terminals.</summary>
    public required bool IsInteractive { get; init; }

    public required Func<string, string?> Environment { get; init; }

    /// <summary>The names of all environment variables.</summary>
    public Func<IReadOnlyList<string>> VariableNames { get; init; } = static () => [];

    /// <summary>The size of the terminal, which may change at any time.</summary>
    public Func<(int Columns, int Rows)> WindowSize { get; init; } = static () => ProcessTerminal.UsualSize;

    /// <summary>Reads the next key press. Throws <see cref="InvalidOperationException"/> without a terminal.</summary>
    public Func<ConsoleKeyInfo> ReadKey { get; init; } = ProcessTerminal.ReadKey;

    /// <summary>
    /// Turns off echo and makes Ctrl-C a key until disposed. Returns null if standard input is not a terminal.
    /// </summary>
    public Func<IDisposable?> CaptureKeys { get; init; } = static () => null;

    /// <summary>Whether the output may move the cursor and draw over what is there.</summary>
    public bool CanDraw => OutputIsTerminal && ProcessTerminal.Draws(Environment("TERM"));

    /// <summary>Whether the output may use colors. Setting <c>NO_COLOR</c> disables them; see no-color.org.</summary>
    public bool HasColor => CanDraw && string.IsNullOrEmpty(Environment("NO_COLOR"));

    /// <summary>The name by which the user invokes this program.</summary>
    public string Called { get; init; } = ProgramName.Usual;

    /// <inheritdoc cref="ProgramName.IsEtcd"/>
    public bool IsCalledEtcd { get; init; }

    /// <summary>Whether errors are printed as JSON.</summary>
    public bool ErrorsAreJson { get; init; }

    /// <summary>The warnings that wait to be printed as part of the JSON object on standard error.</summary>
    public ConcurrentQueue<string> PendingWarnings { get; } = [];

    /// <summary>The name of this machine; null when it cannot be looked up.</summary>
    public Func<string?> HostName { get; init; } = LookUpHostName;

    /// <summary>
    /// Registers a callback that handles stop signals such as Ctrl-C, instead of the process exiting.
    /// </summary>
    public Func<Action, IDisposable> OnStop { get; init; } = static stop => new StopSignals(stop);

    /// <summary>The clock for delays and displayed times.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Whether slow work shows its elapsed time, so that the output depends on the machine's speed.</summary>
    public bool ShowsElapsedTime { get; init; } = true;

    public static CliContext OfThisProcess() => new()
    {
        Out = StandardOutput.OpenText(),
        Error = Console.Error,
        RawOut = new StandardOutput(),
        RawIn = Console.OpenStandardInput(),
        OutputIsTerminal = !Console.IsOutputRedirected,
        IsOutputClosed = static () => !OperatingSystem.IsWindows() && Posix.IsOutputClosed(),
        IsInteractive = !Console.IsOutputRedirected && !Console.IsInputRedirected,
        Environment = System.Environment.GetEnvironmentVariable,
        VariableNames = static () => [.. System.Environment.GetEnvironmentVariables().Keys.OfType<string>()],
        WindowSize = ProcessTerminal.Size,
        CaptureKeys = ProcessTerminal.CaptureKeys,
        Called = ProgramName.OfThisProcess(),
    };

    /// <summary>
    /// Rewrites the backticked commands in a message to use <see cref="Called"/>, so that they can be pasted.
    /// </summary>
    public string ToCopy(string advice) => advice.Replace("`quorate ", $"`{Called} ", StringComparison.Ordinal);

    private static string? LookUpHostName()
    {
        try
        {
            var name = Dns.GetHostName();
            return Dns.GetHostAddresses(name).Length > 0 ? name : null;
        }
        catch (SocketException)
        {
            return null;
        }
    }
}
