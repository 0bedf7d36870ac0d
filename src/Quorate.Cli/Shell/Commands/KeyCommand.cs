using System.CommandLine;
using System.CommandLine.Parsing;
using Quorate.Cli.Ctl;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Client;

namespace Quorate.Cli.Shell.Commands;

/// <summary>
/// The shell's <c>get</c>, <c>put</c> or <c>del</c>. Outside a transaction it runs the code of the command line, but
/// prints in the shell's own format unless an option selects another.
/// </summary>
internal abstract class KeyCommand(CliContext context) : ReplCommand
{
    /// <inheritdoc/>
    public override bool TakesBytes => true;

    /// <inheritdoc/>
    public override bool JoinsTransaction => true;

    /// <summary>The output options. Variables do not set them, because scripts depend on the shell's format.</summary>
    protected ClientOptions Formats { get; } = new(context with { Environment = static _ => null });

    /// <summary>Passes keys and values as they were typed, but the values of other options without quotes.</summary>
    public static IEnumerable<string> WordsFor(Command syntax, IReadOnlyList<ReplWord> words) => words.Select(
        (word, i) => CompletionPosition.Behind(syntax, words.Take(i).Select(static one => one.Typed)).Target
            is Option { Name: not KeySelection.RangeEnd } ? word.Text : word.Typed);

    /// <summary>Keeps a switch from taking a key such as "true" as its value.</summary>
    public static Command WithoutSwitchValues(Command syntax)
    {
        foreach (var option in syntax.Options.OfType<Option<bool>>())
        {
            option.Arity = ArgumentArity.Zero;
        }

        return syntax;
    }

    /// <inheritdoc/>
    public override IEnumerable<string> ArgumentsOf(IReadOnlyList<ReplWord> words) => WordsFor(Syntax, words);

    /// <summary>Returns the open transaction, or null if there is none.</summary>
    /// <exception cref="CommandException">One is open, and an option is not among those that it supports.</exception>
    protected static ITransaction? FindTransaction(
        ParseResult parsed, ReplSession session, params string[] supportedOptions)
    {
        var open = session.Transactions.FindOpen();
        var unsupported = parsed.CommandResult.Children.OfType<OptionResult>()
            .FirstOrDefault(given => !given.Implicit && !supportedOptions.Contains(given.Option.Name));
        return open is not null && unsupported is not null
            ? throw new CommandException($"{unsupported.Option.Name} cannot be used in a transaction")
            : open;
    }

    /// <summary>Adds the output options, which come last in the help.</summary>
    protected Command WithFormats(Command syntax)
    {
        Formats.AddFormsTo(syntax, printsKeys: true);
        return WithoutSwitchValues(syntax);
    }

    /// <summary>Runs a request with the printer that the options select, or else with the shell's own.</summary>
    protected async Task PrintAsync(
        ParseResult parsed, ReplSession session, NotationPrinter own, Func<ClientCall, ResponsePrinter, Task> run)
    {
        if (!Formats.SelectsFormat(parsed))
        {
            await run(session.Call, own);
            return;
        }

        await using var call = Formats.Begin(parsed, session.Call.Options, session.Call.Context, session.Notation);
        await run(call, call.NewPrinter(own.Parts));
    }
}
