using System.Text;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Tests.Fakes;

/// <summary>The exit code and output of a command.</summary>
internal sealed record TestRun(int ExitCode, string Out, string Error)
{
    /// <summary>Variables for a command that calls a real node, so that its timeouts only detect a hang.</summary>
    public static readonly string[] LongTimeouts = ["QUORATE_COMMAND_TIMEOUT=60s", "QUORATE_DIAL_TIMEOUT=60s"];

    /// <summary>Returns a lookup for variables that are given as <c>NAME=VALUE</c>.</summary>
    public static Func<string, string?> EnvironmentOf(string[] variables) => name =>
        variables.Select(static variable => variable.Split('=', 2)).FirstOrDefault(pair => pair[0] == name)?[1];

    /// <summary>Runs a command against a real node, with <see cref="LongTimeouts"/>.</summary>
    public static Task<TestRun> AgainstAsync(string endpoint, string[] args) =>
        OfAsync([.. args, "--endpoints", endpoint], environment: LongTimeouts);

    /// <summary>Runs a command line.</summary>
    /// <param name="args">The arguments after <c>quorate</c>.</param>
    /// <param name="terminal">Whether the output is a terminal, which is an xterm by default.</param>
    /// <param name="input">Standard input.</param>
    /// <param name="interactive">Whether the command may prompt for input.</param>
    /// <param name="columns">How wide the terminal is.</param>
    /// <param name="called">The program name as the user typed it.</param>
    /// <param name="keys">The keystrokes for a shell.</param>
    /// <param name="environment">Variables, each as <c>NAME=VALUE</c>.</param>
    public static async Task<TestRun> OfAsync(
        string[] args,
        bool terminal = false,
        byte[]? input = null,
        bool interactive = false,
        int columns = 80,
        string called = "quorate",
        TypedKeys? keys = null,
        params string[] environment)
    {
        var raw = new MemoryStream();
        var text = new StreamWriter(raw) { AutoFlush = true, NewLine = "\n" };
        var error = new StringWriter { NewLine = "\n" };
        var context = new CliContext
        {
            Out = text,
            Error = error,
            RawOut = raw,
            RawIn = new MemoryStream(input ?? []),
            OutputIsTerminal = terminal,
            IsInteractive = interactive,
            Environment = EnvironmentOf([.. environment, "TERM=xterm"]),
            WindowSize = () => (columns, 24),
            Called = called,
            ShowsElapsedTime = false,
            ReadKey = (keys ?? new TypedKeys("")).Read,
        };

        // Run the command on its own thread, because it blocks and the fake node needs the thread pool to respond.
        var exitCode = await Task.Factory.StartNew(
            () => QuorateCommand.Run(args, context),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
        return new TestRun(exitCode, Encoding.UTF8.GetString(raw.ToArray()), error.ToString());
    }
}
