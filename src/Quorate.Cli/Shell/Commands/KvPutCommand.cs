using System.CommandLine;
using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Shell.Commands;

/// <summary><c>kvput KEY VALUE</c></summary>
internal sealed class KvPutCommand : KeyCommand
{
    private readonly KeyArguments _keys;
    private readonly Argument<string?> _key;
    private readonly PutArguments _arguments;

    public KvPutCommand(KeyArguments keys, CliContext context)
        : base(context)
    {
        (_keys, _key) = (keys, keys.Bytes("KEY"));
        var value = keys.Bytes("VALUE", isOptional: true);
        _arguments = new PutArguments(new WriteOptions(_key, value, keys.Decode));
        var syntax = new Command("kvput", "Write a key.") { Aliases = { PutCommand.Name, "set" } };
        _arguments.AddTo(syntax);
        Syntax = WithFormats(syntax);

        // -w and -o are values here.
        Syntax.Options.Single(static option => option.Name == "--write-out").Aliases.Clear();
        Syntax.Validators.Add(result =>
        {
            if (result.GetResult(value) is not { Tokens.Count: > 0 } && !result.GetValue<bool>("--ignore-value"))
            {
                result.AddError("VALUE is missing");
            }
        });
    }

    /// <inheritdoc/>
    public override Command Syntax { get; }

    /// <inheritdoc/>
    public override string Details => "Prints nothing on success.";

    /// <inheritdoc/>
    public override string Examples => "kvput 1234 5678\nput \"greeting\" \"hello world\"";

    /// <inheritdoc/>
    public override bool Changes(ParseResult parsed) => true;

    /// <inheritdoc/>
    public override async Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken)
    {
        var key = _keys.One(parsed, _key);
        var request = _arguments.Read(parsed, input: null);
        if (FindTransaction(parsed, session, "--lease", "--ttl") is not { } open)
        {
            await PrintAsync(
                parsed, session, new NotationPrinter(session),
                async (call, printer) => printer.Print(await request.RunAsync(call, cancellationToken)));
            return;
        }

        var lease = await request.WithLeaseAsync(
            session.Call,
            put =>
            {
                open.Put(key, put.Value, put.Options!.Lease);
                return Task.FromResult(put.Options.Lease);
            },
            cancellationToken);
        if (request.TimeToLive is not null)
        {
            session.Transactions.Leases.Add(lease);
        }
    }
}
