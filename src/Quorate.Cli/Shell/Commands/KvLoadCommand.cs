using System.CommandLine;
using Quorate.Cli.Ctl.Dumps;
using Quorate.Cli.Terminal;
using Quorate.Client;

namespace Quorate.Cli.Shell.Commands;

/// <summary><c>kvload [-R] [--atomic] FILE</c></summary>
internal sealed class KvLoadCommand : ReplCommand
{
    private readonly Option<bool> _wipe = KeyArguments.Flag("-R", "delete all existing keys with the first batch");
    private readonly Option<bool> _atomic =
        KeyArguments.Flag("--atomic", "load in one transaction; fails if the file is too large");

    private readonly Option<bool> _text = KeyArguments.Flag("--text", "JSON records hold plain text, not base64");
    private readonly Option<bool> _base64 = KeyArguments.Flag("--base64", "JSON records hold base64");
    private readonly Option<string> _format = DumpFormats.NewOption("as in `quorate import`; overrides detection");
    private readonly Argument<string> _file = new("FILE");
    private readonly SyntaxFlags _flags = new();

    public KvLoadCommand() => (_format.HelpName, _flags.Dialect.HelpName) = ("FORMAT", "NAME");

    /// <inheritdoc/>
    public override Command Syntax => field ??= new("kvload", "Load keys and values from a file.")
    {
        _wipe, _atomic, _text, _base64, _format, _flags.Document, _flags.Dialect, _flags.Separator, _flags.KeyColumn,
        _flags.ValueColumn, _flags.NoHeader, _flags.Label, _file,
    };

    /// <inheritdoc/>
    public override string Details =>
        """
        Reads what kvsave writes, nested JSON, YAML, .env, and the JSON of etcdctl,
        Consul and Azure. The whole file is checked before anything changes. It is
        committed in one transaction if it fits, and otherwise in batches. In an open
        transaction it joins that transaction.
        """;

    /// <inheritdoc/>
    public override string Examples => "kvload all.xml\nkvload -R --atomic config.jsonl";

    /// <inheritdoc/>
    public override bool JoinsTransaction => true;

    /// <inheritdoc/>
    public override bool Changes(ParseResult parsed) => true;

    /// <inheritdoc/>
    public override async Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken)
    {
        var (call, name) = (session.Call, parsed.GetRequiredValue(_file));
        await using var file = await DumpFile.OpenAsync(name, call.Context, cancellationToken);
        var cluster = await call.AskAsync(
            client => client.Transactions.DescribeAsync(cancellationToken), cancellationToken);
        var options = DumpOptions.Of(parsed.GetValue(_format), parsed.GetValue(_text), parsed.GetValue(_base64));
        var reader = new DumpReader(
            file, name, _flags.Apply(parsed, options) with { IsLenient = true }, cluster.Limits, call.Context);
        DumpWrite[] wipe = parsed.GetValue(_wipe) ? [new(KeyRange.All, Value: null)] : [];
        var (count, bytes) = (0L, wipe.Sum(write => write.SizeIn(cluster.Limits)));
        foreach (var pair in reader.Read("checking", cancellationToken))
        {
            (count, bytes) = (count + 1, bytes + reader.SizeOf(pair));
        }

        // Do not wipe the store for an empty file, which is more likely a failed export than a real dump.
        if (wipe is not [] && count == 0)
        {
            throw reader.Fault("it is empty (no key/value pairs); to delete all keys, use `kvremove -range \"\"`");
        }

        var batches = new DumpBatches(cluster.Limits, wipe.Length + count, bytes);
        if (!batches.IsAtomic && (parsed.GetValue(_atomic) || session.Transactions.Current is not null))
        {
            throw reader.Fault($"{batches.TooLarge} and run kvload outside a transaction");
        }

        if (wipe is not [] && reader.Withheld.Any())
        {
            throw reader.Fault("-R would delete its Key Vault secrets too; use `quorate import --prune`");
        }

        reader.Accept(wipe is [] ? null : _wipe.Name);
        await batches.WriteAsync(
            wipe.Concat(reader.Read("loading", cancellationToken).Select(pair => new DumpWrite(pair.Key, pair.Value))),
            batch => session.Transactions.WriteAsync(batch, Syntax.Name, cancellationToken));
        session.Out.WriteLine($"Read {count} key/value pairs from \"{TablePrinter.Printable(name)}\"");
    }
}
