using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Shell.Commands;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Shell;

/// <summary>Reads and runs lines. A failure is printed as one line, and does not end the loop.</summary>
internal sealed class ReplLoop(ReplSession session, ReplCommands commands)
{
    private readonly CliContext _context = session.Call.Context;
    private readonly PasswordLines _passwords = new(commands);

    /// <summary>Runs until the input ends or a command quits. Returns false if any command failed.</summary>
    public async Task<bool> RunAsync(IReplLines lines, CancellationToken cancellationToken)
    {
        session.Lines = lines;
        var isWell = true;
        while (!session.IsOver && (isWell || !lines.EndAtFailure)
            && await lines.ReadAsync(cancellationToken) is { } line)
        {
            isWell &= await TryRunAsync(lines, line, cancellationToken);
        }

        return isWell;
    }

    /// <summary>Parses the words of one command.</summary>
    /// <exception cref="CommandException">The syntax is invalid.</exception>
    public static ParseResult Parse(ReplCommand command, IReadOnlyList<ReplWord> words, ReplCommands? all = null)
    {
        // The first word is the command's name; the rest are its arguments.
        string[] args = [.. command.ArgumentsOf([.. words.Skip(1)])];
        if (args.Length > 0 && command.Syntax.Subcommands.Count > 0 && !args[0].StartsWith('-'))
        {
            args[0] = args[0].ToLowerInvariant();
        }

        // The parser drops the first argument if it equals the command's name, so "get get" would lose its key. Prepend
        // the name for the parser to drop. Do not prepend a name that looks like a path (\timing on Windows), because
        // the parser would keep it.
        string[] typed = Path.GetFileName(command.Syntax.Name) == command.Syntax.Name
            ? [command.Syntax.Name, .. args]
            : args;
        var parsed = command.Syntax.Parse(typed, CommandParser.Configuration);
        var (at, faults) = UsageErrors.Of(parsed, args, all?.Syntaxes);
        return faults.Count == 0
            ? parsed
            : throw new CommandException($"{string.Join("; ", faults)}; usage: {ReplPrinter.UsageOf(at.Command)}");
    }

    // A failure skips the rest of the line, whose commands may depend on the failed one.
    private async Task<bool> TryRunAsync(IReplLines lines, string line, CancellationToken cancellationToken)
    {
        var interrupt = lines.BeginCommands(cancellationToken);
        var (started, done, place) = (0, 0, lines.Place);
        try
        {
            foreach (var call in ParseWithoutLeaking(line).TakeWhile(_ => !session.IsOver))
            {
                started++;
                await RunAsync(call, interrupt, cancellationToken);
                done++;
            }

            return true;
        }
        catch (Exception e) when (ErrorOf(e) is { } error)
        {
            // Escape control characters, because the message may quote keys and script text.
            (error with { Message = LogText.OneLine(error.Message) })
                .Print(_context, lines.IsTyped ? "error" : $"error: {lines.Place}");
            if (session.Settings.ShowsStacks)
            {
                _context.Error.WriteLine(e);
            }

            if (!lines.IsTyped)
            {
                await GuardTransactionAsync(ReplParser.Split(line).Skip(done).Select(words => words[0]));
                await SkipTxnPartsAsync(ReplParser.Split(line).Skip(started), cancellationToken);
                StopBeforeUnreadPassword(line, hasReadMore: lines.Place != place);
            }

            return false;
        }
    }

    // Hides the details of a syntax error if the line may hold a password, because they quote parts of the line.
    private List<Call> ParseWithoutLeaking(string line)
    {
        try
        {
            return ParseLine(line);
        }
        catch (CommandException) when (_passwords.MayHoldPassword(line))
        {
            // Look up the command first, so that a mistyped name still gets the "unknown command" error.
            var name = ReplParser.Split(line).First()[0];
            _ = name.All(char.IsAsciiLetter) ? commands.Find(name) : null;
            throw new CommandException(
                "syntax error; the details are hidden because the line may contain a password. Quote a whole word "
                + "that has spaces or ';', as in `user add \"ada:my password\"`. To log in, start the shell with "
                + "--user");
        }
    }

    // Stops a script if a command failed before it read its password from the next line. The password would otherwise
    // run as a command, and appear in the resulting error message.
    private void StopBeforeUnreadPassword(string line, bool hasReadMore)
    {
        if (!hasReadMore && !session.Lines.EndAtFailure && PasswordLines.AsksForPassword(line))
        {
            _context.Error.WriteLine("error: the script stops here, because its next line may be a password");
            session.IsOver = true;
        }
    }

    // Parses all commands of a line before any of them runs. Otherwise "put cs Host=db;Port=5432" would store the
    // truncated value "Host=db" before "Port=5432" failed as an unknown command.
    private List<Call> ParseLine(string line)
    {
        var calls = new List<Call>();
        foreach (var words in ReplParser.Parse(line))
        {
            try
            {
                var command = commands.Find(words[0].Text);
                var wantsHelp = words.Skip(1).Any(word => word.Typed is "--help" or "-h");
                calls.Add(new Call(command, words, wantsHelp ? null : Parse(command, words, commands)));
            }
            catch (CommandException e) when (calls.Count > 0)
            {
                throw new CommandException(
                    $"{e.Message}. Nothing on this line was run; if a ';' is part of a value, put the value in quotes");
            }
        }

        return calls;
    }

    // Skips the compare, success and failure lines of a txn command that did not start. The shell would otherwise run
    // those lines as separate, unconditional commands.
    private async Task SkipTxnPartsAsync(IEnumerable<List<string>> notStarted, CancellationToken cancellationToken)
    {
        foreach (var words in notStarted)
        {
            if (!session.Lines.EndAtFailure && words is [var name] && commands.TryFind(name) is TxnCommand)
            {
                await TxnCommand.ReadPartsAsync(session, cancellationToken);
            }
        }
    }

    private static CommandError? ErrorOf(Exception fault) => fault switch
    {
        QuorateException e => ReplAdvice.ErrorOf(e),
        CommandException e => CommandError.Of(e),
        OperationCanceledException => null,

        // A node may run in this process: a defect in one command must not take it down.
        _ => new CommandError("internal", $"{fault.Message} (unexpected error; --verbose prints a stack trace)"),
    };

    // Called when a script line fails and later lines will still run. Prevents an open transaction from committing. If
    // the failure skipped a "begin" or "commit", the shell still enters or leaves the transaction. Later lines then run
    // inside or outside a transaction, as the script intended.
    private async Task GuardTransactionAsync(IEnumerable<string> notDone)
    {
        var left = notDone.Select(commands.TryFind).ToList();
        if (left is not [CommitCommand, ..] && session.Transactions.Current is not null)
        {
            session.Transactions.Spoil();
        }

        switch (left.FindLast(command => command is BeginCommand or RetryCommand or CommitCommand or RollbackCommand))
        {
            case CommitCommand or RollbackCommand:
                await session.Transactions.EndAsync();
                break;
            case BeginCommand or RetryCommand:
                session.Transactions.Spoil();
                break;
        }
    }

    // The first token is also cancelled when the user interrupts the command; the second only when the shell stops.
    private async Task RunAsync(Call call, CancellationToken cancellationToken, CancellationToken ending)
    {
        var (command, words, parsed) = call;
        if (parsed is null)
        {
            new ReplPrinter(_context).Explain(command, session.Notation);
            return;
        }

        if (command.Changes(parsed))
        {
            session.RequireWritable(command.Syntax.Name);
        }

        var isBuffered = command.JoinsTransaction && session.Transactions.Current is not null;
        var mayChange = (command.Changes(parsed) && !isBuffered) || command is CommitCommand or TxnCommand;
        var step = new ReplStep(
            string.Join(' ', words.Select(word => word.Typed)), token => command.RunAsync(parsed, session, token));
        try
        {
            await session.Notices.HoldAsync(() => TimeAsync(step, cancellationToken));
        }
        catch (OperationCanceledException) when (!ending.IsCancellationRequested)
        {
            throw new CommandException(
                mayChange ? "interrupted; the write may have been applied, so check before retrying" : "interrupted");
        }
        catch (Exception) when (isBuffered && session.Transactions.Current is { State: TransactionState.Failed })
        {
            // Record the command even though its transaction has failed, so that "retry" replays it with the rest.
            session.Transactions.Record(step);
            throw;
        }

        if (isBuffered)
        {
            session.Transactions.Record(step);
        }
        else if (mayChange || command is WatchCommand)
        {
            await session.Watches.CatchUpAsync(cancellationToken);
        }
    }

    private async Task TimeAsync(ReplStep step, CancellationToken cancellationToken)
    {
        var (wasTiming, started) = (session.IsTiming, _context.Time.GetTimestamp());
        await step.RunAsync(cancellationToken);
        if (wasTiming && session.IsTiming)
        {
            var taken = _context.Time.GetElapsedTime(started).TotalMilliseconds;
            session.PrintLine(FormattableString.Invariant($"Time: {taken:0.000} ms"), LineStyle.Dim);
        }
    }

    // Parsed is null if the words ask for help.
    private sealed record Call(ReplCommand Command, IReadOnlyList<ReplWord> Words, ParseResult? Parsed);
}
