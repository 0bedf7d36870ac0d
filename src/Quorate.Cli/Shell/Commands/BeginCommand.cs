using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Shell.Commands;

/// <summary>The shell's <c>begin [LEVEL]</c> command, which opens a transaction.</summary>
internal sealed class BeginCommand : ReplCommand
{
    // The default limit of five seconds is too short for typing a transaction.
    private static readonly TimeSpan TypedLimit = TimeSpan.FromMinutes(5);

    private readonly Argument<string?> _level = new("LEVEL") { Arity = ArgumentArity.ZeroOrOne };
    private readonly Option<bool> _readOnly = KeyArguments.Flag("--read-only", "reject writes");
    private readonly Option<bool> _priority = Priority();
    private readonly Option<bool> _detached =
        KeyArguments.Flag("--detached", "no time limit; protects its revision from compaction");

    private readonly Option<string?> _timeLimit =
        Word("--time-limit", "DURATION", "default 5m at a prompt, 5s in a script");

    private readonly Option<string?> _label = Word("--label", "TEXT", "name shown by `txn conflicts`");
    private readonly Option<string?> _maxAge = Word("--max-age", "DURATION", "allow reads that are at most this stale");
    private readonly Option<long> _minRevision = NumberOption.Create("--min-rev", "read at least this revision");

    public BeginCommand() => _level.CompletionSources.Add(IsolationNames.All);

    /// <inheritdoc/>
    public override Command Syntax => field ??= new("begin", "Open a transaction.")
    {
        _readOnly, _priority, _detached, _timeLimit, _label, _maxAge, _minRevision, _level,
    };

    /// <inheritdoc/>
    public override string Details =>
        """
        Reads see one revision plus the transaction's own writes, which other clients
        see only after `commit`. The default isolation LEVEL is linearizable
        (serializable). The others are read-only and need no quorum: eventual
        (repeatable-read), eventual-committed (read-committed), uncommitted
        (read-uncommitted) and bounded-staleness.
        """;

    /// <inheritdoc/>
    public override string Examples => "begin; get \"seat\"; put \"seat\" \"ada\"; commit\nbegin read-committed";

    /// <summary>
    /// Creates the <c>--priority</c> flag, which briefly blocks other writers of the keys that a transaction reads.
    /// </summary>
    public static Option<bool> Priority() =>
        KeyArguments.Flag("--priority", "block other writers of the keys it reads for up to 2s");

    /// <summary>Opens the shell's transaction, and prints its isolation level and revision.</summary>
    public static async Task OpenAsync(
        TransactionOptions options, ReplSession session, CancellationToken cancellationToken)
    {
        try
        {
            if (await session.Transactions.BeginAsync(options, cancellationToken) is not { } basis)
            {
                session.Out.WriteLine("Began; there is nothing to read while this node belongs to no cluster");
                return;
            }

            var limit = options.TimeLimit == Timeout.InfiniteTimeSpan ? "no time limit"
                : options.TimeLimit.Milliseconds == 0 ? $"time limit {SpanText.Rounded(options.TimeLimit)}"
                : $"time limit {SpanText.Of(options.TimeLimit)}";
            session.Out.WriteLine(
                $"Began at revision {basis.Revision}: {IsolationNames.Of(basis.Isolation)}, "
                + $"{(options.IsReadOnly ? "read-only, " : "")}{(options.HasPriority ? "priority, " : "")}{limit}");
        }
        catch (ArgumentException e)
        {
            throw new CommandException(e.Message);
        }
    }

    /// <inheritdoc/>
    public override Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken)
    {
        if (session.Transactions.Current is not null)
        {
            throw new CommandException("a transaction is already open; `commit` or `rollback` it first");
        }

        if (parsed.GetValue(_priority))
        {
            session.RequireWritable("--priority");
        }

        var usual = parsed.GetValue(_detached) ? TransactionOptions.Detached
            : session.Lines.IsTyped ? new TransactionOptions { TimeLimit = TypedLimit }
            : TransactionOptions.Default;
        var maxAge = TimeOf(parsed, _maxAge);
        var options = usual with
        {
            Isolation = parsed.GetValue(_level) is { } level ? IsolationNames.Read(level)
                : maxAge is null ? Isolation.Linearizable
                : Isolation.BoundedStaleness,
            IsReadOnly = parsed.GetValue(_readOnly) || session.Settings.IsReadOnly,
            HasPriority = parsed.GetValue(_priority),
            TimeLimit = TimeOf(parsed, _timeLimit) ?? usual.TimeLimit,
            Label = parsed.GetValue(_label) ?? "shell",
            MaxAge = maxAge ?? TimeSpan.Zero,
            MinRevision = parsed.GetValue(_minRevision),

            // Scripts get no early conflict notices, because their output must not depend on timing.
            EarlyConflict = session.Lines.IsTyped ? EarlyConflict.Notify : EarlyConflict.Off,
        };
        return OpenAsync(options, session, cancellationToken);
    }

    private static Option<string?> Word(string name, string value, string description) =>
        new(name) { HelpName = value, Description = description };

    private static TimeSpan? TimeOf(ParseResult parsed, Option<string?> option) =>
        parsed.GetValue(option) is not { } text ? null
        : Duration.TryParse(text, out var time) && time > TimeSpan.Zero ? time
        : throw new CommandException($"{option.Name} '{text}' is not {Duration.Expected}");
}
