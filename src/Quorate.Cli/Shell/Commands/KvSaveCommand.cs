using System.CommandLine;
using Quorate.Cli.Ctl.Dumps;
using Quorate.Cli.Terminal;
using Quorate.Client;

namespace Quorate.Cli.Shell.Commands;

/// <summary><c>kvsave [-i] [-w] FILE [MINKEY] [MAXKEY]</c></summary>
internal sealed class KvSaveCommand(KeyArguments keys) : ReplCommand
{
    private static readonly TransactionOptions Pinned = DumpWriter.Pinned with { Label = "kvsave" };
    private static readonly TransactionOptions Weak = new() { Isolation = Isolation.EventualCommitted };

    private readonly Option<bool> _indent = KeyArguments.Flag("-i", "indent the XML");
    private readonly Option<bool> _weak = KeyArguments.Flag("-w", "save this member's local state; needs no quorum");
    private readonly Option<string> _format = new Option<string>("--format")
    {
        HelpName = "FORMAT",
        Description = "xml, jsonl or csv; overrides the file extension",
    }.AcceptOnlyFromAmong("xml", "jsonl", "csv");

    private readonly Option<bool> _text = KeyArguments.Flag("--text", "JSON lines in plain text, for `kvload --text`");
    private readonly Argument<string> _file = new("FILE");
    private readonly Argument<string?> _minKey = keys.Bytes("MINKEY", isOptional: true);
    private readonly Argument<string?> _maxKey = keys.Bytes("MAXKEY", isOptional: true);

    /// <inheritdoc/>
    public override Command Syntax => field ??= new("kvsave", "Save keys and values to a file.")
    {
        _indent, _weak, _format, _text, _file, _minKey, _maxKey,
    };

    /// <inheritdoc/>
    public override string Details =>
        """
        Saves all keys, or those from MINKEY up to but not including MAXKEY, at one
        revision. The extension selects the format: .csv is CSV; .jsonl, .ndjson and
        .json are JSON lines in base64; any other is Permazen's XML. An existing FILE
        is replaced only when the new one is complete.
        """;

    /// <inheritdoc/>
    public override string Examples => "kvsave -i all.xml\nkvsave users.jsonl \"users/\" \"users0\"";

    /// <inheritdoc/>
    public override bool TakesBytes => true;

    /// <inheritdoc/>
    public override bool JoinsTransaction => true;

    /// <inheritdoc/>
    public override async Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken)
    {
        var name = ReplParser.Read(parsed.GetRequiredValue(_file)).Text;
        var first = keys.Find(parsed, _minKey) ?? [];
        var range = KeyArguments.Between(first, keys.Find(parsed, _maxKey) ?? []);
        var asText = parsed.GetValue(_text);
        var format = (DumpFormats.Parse(parsed.GetValue(_format)) ?? DumpFormats.OfName(name)) switch
        {
            DumpFormat.Csv => DumpFormat.Csv,
            DumpFormat.Xml => DumpFormat.Xml,
            DumpFormat.Json or DumpFormat.Jsonl => DumpFormat.Jsonl,
            _ => asText ? DumpFormat.Jsonl : DumpFormat.Xml,
        };
        if (parsed.GetValue(_format) is null && ExportTarget.HasContent(name, session.Call.Context, out var found)
            && (found ?? ExportTarget.FormatOf(name)).HoldsSettings())
        {
            throw ExportTarget.Mismatch(name, found, format);
        }

        var writer = new DumpWriter(session.Call, format) { AsText = asText, IndentsXml = parsed.GetValue(_indent) };
        await DumpFile.ReplaceAsync(name, session.Call.Context, file => session.Transactions.ReadAsync(
            parsed.GetValue(_weak) ? Weak : Pinned,
            transaction => writer.WriteAsync(transaction, range, file, cancellationToken),
            cancellationToken));
        session.Out.WriteLine($"Wrote {writer.Count} key/value pairs to \"{TablePrinter.Printable(name)}\"");
    }
}
