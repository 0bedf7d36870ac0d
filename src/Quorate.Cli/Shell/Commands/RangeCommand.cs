using System.CommandLine;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Parsing;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Shell.Commands;

/// <summary><c>range [KEY] [MAXKEY]</c></summary>
internal sealed class RangeCommand(KeyArguments keys) : ReplCommand
{
    private const int TableRows = 200;

    private static readonly TableColumn[] Columns =
    [
        new("key"), new("value") { MayBeCut = true }, new("version", 2) { IsNumber = true },
        new("changed", 1) { IsNumber = true }, new("lease", 3),
    ];

    private readonly Argument<string?> _key = keys.Bytes("KEY", isOptional: true);
    private readonly Argument<string?> _maxKey = keys.Bytes("MAXKEY", isOptional: true);
    private readonly Option<long> _limit = NumberOption.Create("--limit", "show at most this many keys");
    private readonly Option<bool> _reverse = KeyArguments.Flag("--reverse", "sort in descending order");
    private readonly Option<bool> _keysOnly = KeyArguments.Flag("--keys-only", "omit the values");
    private readonly Option<bool> _weak = KeyArguments.Weak();

    /// <inheritdoc/>
    public override Command Syntax => field ??= new("range", "Show keys as a table.")
    {
        _limit, _reverse, _keysOnly, _weak, _key, _maxKey,
    };

    /// <inheritdoc/>
    public override string Details =>
        """
        Shows all keys, those with the prefix KEY, or those from KEY up to but not
        including MAXKEY. Writes of the open transaction are marked as pending.
        """;

    /// <inheritdoc/>
    public override string Examples => "range \"users/\"\nrange --reverse --limit 10 \"a\" \"n\"";

    /// <inheritdoc/>
    public override bool TakesBytes => true;

    /// <inheritdoc/>
    public override bool JoinsTransaction => true;

    /// <inheritdoc/>
    public override Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken) =>
        session.Transactions.ReadAsync(
            TransactionOptions.Default,
            transaction => PrintAsync(transaction, parsed, session, cancellationToken),
            cancellationToken);

    private async Task PrintAsync(
        ITransaction transaction, ParseResult parsed, ReplSession session, CancellationToken cancellationToken)
    {
        var options = new ScanOptions
        {
            Limit = parsed.GetValue(_limit),
            IsReverse = parsed.GetValue(_reverse),
            KeysOnly = parsed.GetValue(_keysOnly),
        };
        var reader = parsed.GetValue(_weak) ? transaction.Weak : transaction;
        var pairs = reader.ScanAsync(keys.Range(parsed, _key, _maxKey), options, cancellationToken);
        var ttls = new RemainingTtls(session.Call);
        var count = 0L;
        await foreach (var part in pairs.Chunk(TableRows))
        {
            var hadTtls = ttls.HasLeases;
            await ttls.LookUpAsync(part, cancellationToken);
            var rows = part.Select(pair => new TableRow(Shown(CellsOf(pair, session.Notation), ttls.CellOf(pair))));
            var withTitles = count == 0 || ttls.HasLeases != hadTtls;
            session.Call.Print(Shown(Columns, RemainingTtls.Column), [.. rows], withTitles);
            count += part.Length;
        }

        session.PrintLine($"{Plural.Of(count, "key")} at revision {transaction.Basis?.Revision}", LineStyle.Dim);

        T[] Shown<T>(T[] cells, T ttl) => ttls.AddTo(options.KeysOnly ? [cells[0], .. cells[2..]] : cells, ttl);
    }

    private static string[] CellsOf(KeyValue pair, ByteNotation notation) =>
    [
        notation.WordOf(pair.Key), notation.WordOf(pair.Value), pair.Version > 0 ? $"{pair.Version}" : "",
        pair.ModRevision > 0 ? $"{pair.ModRevision}" : "pending", pair.Lease == LeaseId.None ? "" : $"{pair.Lease}",
    ];
}
