using System.CommandLine;
using Quorate.Cli.Ctl.History;
using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Ctl.Locks;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;

namespace Quorate.Cli.Shell.Commands;

/// <summary>Runs a regular <c>quorate</c> command whose arguments are keys, typed in the shell's notation.</summary>
internal class SharedKeyCommand(ReplSession shell, Command syntax, string examples, bool writes) : ReplCommand
{
    // The options whose value is a key.
    private static readonly string[] KeyOptions = [EditFlags.Exclude, EditFlags.ExcludeKey];

    /// <inheritdoc/>
    public override Command Syntax { get; } = SharedCommand.WithoutConnection(syntax, shell.Call.Context);

    /// <inheritdoc/>
    public override string Details =>
        $"Same as `quorate {Syntax.Name}`. It {(writes ? "cannot run in" : "does not join")} an open transaction.";

    /// <inheritdoc/>
    public override string Examples => examples;

    /// <inheritdoc/>
    public override bool TakesBytes => true;

    /// <summary>A prompt that asks only if the current command was typed.</summary>
    public static ConfirmationPrompt PromptOf(ReplSession session) =>
        new(() => session.Lines.IsTyped, (text, token) => session.Lines.ReadMoreAsync(text, token));

    public static SharedKeyCommand List(ReplSession session) =>
        new(session, LsCommand.Create(session.Call.Context), "ls\nls \"config/\"", writes: false);

    public static SharedKeyCommand Locks(ReplSession session) =>
        new(session, LocksCommand.Create(session.Call.Context), "locks\nlocks \"jobs/\"", writes: false);

    public static IReadOnlyList<ReplCommand> HistoryGroup(ReplSession session)
    {
        var (context, prompt) = (session.Call.Context, PromptOf(session));
        return
        [
            new HistoryCommand(session),
            new SharedKeyCommand(session, DiffCommand.Create(context), "diff \"app/\" --from 2h", writes: false),
            Writing(new RevertCommand(prompt).Create(context), "revert --revision 42\nrevert \"app/\" --to 10m"),
            Writing(CopyCommand.Create(context, prompt, isMove: false), "cp \"app/\" \"staging/\" --prefix"),
            Writing(CopyCommand.Create(context, prompt, isMove: true), "mv \"app/colour\" \"app/color\""),
            Writing(PurgeHistoryCommand.Create(context, prompt), "purge-history \"app/token\""),
        ];

        SharedKeyCommand Writing(Command command, string lines) => new(session, command, lines, writes: true);
    }

    /// <summary>Decodes the keys. A quoted one that starts with a dash is not read as an option.</summary>
    public override IEnumerable<string> ArgumentsOf(IReadOnlyList<ReplWord> words)
    {
        if (PointOption.FindUnquoted(Syntax, words.Select(word => word.Typed)).FirstOrDefault() is { } unquoted)
        {
            throw CommandException.Usage(unquoted);
        }

        var (options, keys, isAfterOptions) = (new List<string>(), new List<string>(), false);
        foreach (var word in words)
        {
            if (isAfterOptions)
            {
                keys.Add(Decode(word.Typed));
            }
            else if (word.Typed == "--")
            {
                isAfterOptions = true;
            }
            else if (options is [.., var last] && KeyOptions.Contains(last))
            {
                options.Add(Decode(word.Typed));
            }
            else if (word.Typed.Split('=', 2) is [var flag, var key] && KeyOptions.Contains(flag))
            {
                options.AddRange(flag, Decode(key));
            }
            else if (IsOption(word.Typed) || CompletionPosition.Behind(Syntax, options).Target is Option)
            {
                options.Add(word.Text);
            }
            else
            {
                // An unquoted dash stays visible, so that the parser can reject a mistyped option.
                var hasDash = word.Typed.StartsWith('-') && shell.Notation == ByteNotation.Text;
                keys.Add(hasDash ? word.Text : Decode(word.Typed));
            }
        }

        // The keys go first, so that a switch does not take one such as "true" as its value.
        return [.. keys, .. options];
    }

    /// <inheritdoc/>
    public override bool Changes(ParseResult parsed) => writes
        && !Syntax.Options.OfType<Option<bool>>().Any(one => one.Name == EditCalls.DryRunFlag && parsed.GetValue(one));

    /// <inheritdoc/>
    public override Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken) =>
        Changes(parsed) && session.Transactions.Current is not null
            ? throw new CommandException($"{Syntax.Name} cannot run in a transaction; `commit` or `rollback` first")
            : SharedCommand.RunActionAsync(parsed, session, cancellationToken);

    private bool IsOption(string word) => word.StartsWith("--", StringComparison.Ordinal)
        || Syntax.Options.Any(option => option.Aliases.Contains(word.Split('=')[0]));

    private string Decode(string key) => shell.Notation.Read(key, out var bytes) is { } fault
        ? throw CommandException.Usage(fault)
        : ArgumentBytes.ToKeyWord(bytes);
}
