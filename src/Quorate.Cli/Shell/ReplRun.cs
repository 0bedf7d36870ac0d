using Quorate.Cli.Ctl;
using Quorate.Cli.Errors;
using Quorate.Cli.Network;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Shell;

/// <summary>
/// Runs a shell: first the files and commands from its arguments, then standard input, which is interactive on a
/// terminal and a script otherwise.
/// </summary>
internal sealed class ReplRun(ReplSettings settings, CliContext context)
{
    private volatile PromptLines? _typed;

    private bool HasGiven => settings.Files.Count + settings.Commands.Count > 0;

    /// <summary>Runs the shell and returns the exit code.</summary>
    /// <exception cref="CommandException">A file with commands cannot be read, or the cluster is wrong.</exception>
    public async Task<int> RunAsync(ConnectionOptions node, ReplGreeting greeting, CancellationToken cancellationToken)
    {
        var confirmed = await ExpectedCluster.CheckAsync(node, context, cancellationToken);
        await using var call = new ClientCall(confirmed, context) { ShellNotation = settings.Notation };
        var notices = new ReplNotices(context, WriteAbove) { IsQuiet = settings.IsQuiet };
        await using var session = new ReplSession(call, settings, notices);
        var commands = new ReplCommands(session);
        var loop = new ReplLoop(session, commands);
        if (!await RunGivenAsync(loop, cancellationToken))
        {
            return ExitCodes.Error;
        }

        var isWell = true;
        if (context.IsInteractive && !settings.IsBatch && !session.IsOver)
        {
            new ReplPrinter(context).Greet(greeting);
            await RunTypedAsync(loop, commands, session, cancellationToken);
        }
        else if (!context.IsInteractive && !HasGiven)
        {
            isWell = await loop.RunAsync(new ScriptLines(LinesOf(context.RawIn), ""), cancellationToken);
        }

        if (session.Transactions.Current is { WriteCount: > 0, State: not TransactionState.InDoubt } open)
        {
            // Exiting with uncommitted writes is an error in a script, but only a warning in an interactive session.
            isWell &= session.Lines.IsTyped;
            context.Error.WriteLine(
                $"{(isWell ? "warning" : "error")}: the shell exited before `commit`; rolled back "
                + Plural.Of(open.WriteCount, "write"));
        }

        return isWell ? ExitCodes.Ok : ExitCodes.Error;
    }

    /// <summary>Writes whole lines to standard error, above the input line.</summary>
    public void WriteLog(string lines) => WriteAbove(context.Error, lines);

    private void WriteAbove(TextWriter output, string lines)
    {
        if (_typed is { } typed)
        {
            typed.WriteAbove(output, lines);
        }
        else
        {
            output.Write(lines);
        }
    }

    // As in Permazen, files run before commands. The first failure stops the run.
    private async Task<bool> RunGivenAsync(ReplLoop loop, CancellationToken cancellationToken)
    {
        var files = new List<FileStream>();
        try
        {
            var scripts = new List<(string Name, LineReader Lines)>();
            foreach (var name in settings.Files)
            {
                scripts.Add((name, LinesOf(name == "-" ? context.RawIn : await OpenAsync(name))));
            }

            foreach (var (name, lines) in scripts.Concat(settings.Commands.Select(text => ("-c", LineReader.Of(text)))))
            {
                if (!await loop.RunAsync(new ScriptLines(lines, name) { EndAtFailure = true }, cancellationToken))
                {
                    return false;
                }
            }

            return true;
        }
        finally
        {
            files.ForEach(file => file.Dispose());
        }

        async Task<Stream> OpenAsync(string name)
        {
            files.Add(Open(name));
            if (files[^1].CanSeek)
            {
                var check = new ScriptLines(LinesOf(files[^1]), name);
                while (await check.ReadAsync(cancellationToken) is not null)
                {
                    // The lines are read only to validate their encoding before any command runs.
                }

                files[^1].Position = 0;
            }

            return files[^1];
        }
    }

    private FileStream Open(string file)
    {
        try
        {
            return File.OpenRead(HomePath.Expand(file, context.Environment));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new CommandException($"-f {file} cannot be read: {e.Message}");
        }
    }

    private async Task RunTypedAsync(
        ReplLoop loop, ReplCommands commands, ReplSession session, CancellationToken cancellationToken)
    {
        var prompt = new ReplPrompt(session);
        if (!context.CanDraw)
        {
            await loop.RunAsync(new PlainLines(LinesOf(context.RawIn), context.Out, prompt), cancellationToken);
            return;
        }

        var history = settings.HistoryFile is { Length: > 0 } path
            ? new HistoryFile(HomePath.Expand(path, context.Environment))
            : null;
        using var typed = new PromptLines(
            context, prompt, history, new ReplCompletion(commands, session), new ReplColors(commands),
            new PasswordLines(commands));
        _typed = typed;
        await loop.RunAsync(typed, cancellationToken);
        _typed = null;
    }

    private static LineReader LinesOf(Stream input) => new(input) { HasComments = true };
}
