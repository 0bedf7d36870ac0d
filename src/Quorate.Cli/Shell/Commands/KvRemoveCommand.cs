using System.CommandLine;
using Quorate.Cli.Ctl.History;

namespace Quorate.Cli.Shell.Commands;

/// <summary><c>kvremove [-range] KEY [MAXKEY]</c></summary>
internal sealed class KvRemoveCommand(KeyArguments keys) : ReplCommand
{
    private readonly KeySelection _keys = new(keys);

    /// <inheritdoc/>
    public override Command Syntax =>
        field ??= _keys.AddTo(new("kvremove", "Delete a key, or a range of keys.") { Aliases = { "del" } });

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
    public override bool TakesBytes => true;

    /// <inheritdoc/>
    public override bool JoinsTransaction => true;

    /// <inheritdoc/>
    public override bool Changes(ParseResult parsed) => true;

    /// <inheritdoc/>
    public override async Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken)
    {
        var removed = _keys.Read(parsed);
        await SharedKeyCommand.PromptOf(session)
            .ConfirmRangeAsync(session.Call, removed, isConfirmed: false, cancellationToken);
        if (session.Transactions.FindOpen() is { } open)
        {
            open.Remove(removed);
            return;
        }

        await session.Call.AskAsync(
            client => client.Kv.DeleteAsync(removed, cancellationToken: cancellationToken), cancellationToken);
    }
}
