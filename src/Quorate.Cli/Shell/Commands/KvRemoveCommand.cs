using System.CommandLine;
using Quorate.Cli.Ctl.History;
using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Shell.Commands;

/// <summary><c>kvremove [-range] KEY [MAXKEY]</c></summary>
internal sealed class KvRemoveCommand : KeyCommand
{
    private readonly DeletionOptions _deletes;
    private readonly Option<bool> _yes = ConfirmationPrompt.Yes();

    public KvRemoveCommand(KeyArguments keys, CliContext context)
        : base(context)
    {
        _deletes = new DeletionOptions(new KeySelection(keys));
        var syntax = new Command("kvremove", "Delete a key, or a range of keys.") { Aliases = { DelCommand.Name } };
        _deletes.AddTo(syntax);
        syntax.Options.Add(_yes);
        Syntax = WithFormats(syntax);
    }

    /// <inheritdoc/>
    public override Command Syntax { get; }

    /// <inheritdoc/>
    public override string Details =>
        """
        Prints nothing on success, even if the key does not exist. It deletes exactly
        what kvget shows for the same arguments: unlike in Permazen, -range KEY
        deletes only the keys with that prefix.
        """;

    /// <inheritdoc/>
    public override string Examples => "kvremove 1234\ndel -range \"tmp/\"";

    /// <inheritdoc/>
    public override bool Changes(ParseResult parsed) => true;

    /// <inheritdoc/>
    public override async Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken)
    {
        var delete = _deletes.Read(parsed);
        var open = FindTransaction(parsed, session, [.. KeySelection.Options, _yes.Name]);
        await SharedKeyCommand.PromptOf(session)
            .ConfirmRangeAsync(session.Call, delete.Keys, parsed.GetValue(_yes), cancellationToken);
        if (open is not null)
        {
            open.Remove(delete.Keys);
            return;
        }

        await PrintAsync(
            parsed, session, new NotationPrinter(session),
            async (call, printer) => printer.Print(await DelCommand.RunAsync(call, delete, cancellationToken)));
    }
}
