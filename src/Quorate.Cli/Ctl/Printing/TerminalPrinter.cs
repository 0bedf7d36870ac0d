using Quorate.Cli.Terminal;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Printing;

/// <summary>Output for a terminal: tables for keys, one line per change, and etcdctl's text for the rest.</summary>
internal sealed class TerminalPrinter(ClientCall call, KeyParts parts = KeyParts.All, bool isHex = false)
    : LinePrinter(call.Context.RawOut, parts, isHex)
{
    private static readonly TableColumn[] KeyColumns =
    [
        new("key"), new("value") { MayBeCut = true }, new("version", 2) { IsNumber = true },
        new("created", 3) { IsNumber = true }, new("changed", 1) { IsNumber = true }, new("lease", 4),
    ];

    // Each header is as wide as its values, so that the successive tables of a watch line up.
    private static readonly TableColumn[] ChangeColumns =
    [
        new("revision") { IsNumber = true }, new("change"), new("key"), new("value") { MayBeCut = true },
        new("before", 1),
    ];

    private readonly KeyParts _parts = parts;
    private readonly bool _isHex = isHex;
    private readonly RemainingTtls _ttls = new(call);
    private bool _hasTitles;

    private bool PrintsKeyTable => _parts is KeyParts.All or KeyParts.Keys;

    /// <inheritdoc/>
    public override Task LookUpTtlsAsync(IReadOnlyList<KeyValue> keys, CancellationToken cancellationToken) =>
        PrintsKeyTable ? _ttls.LookUpAsync(keys, cancellationToken) : Task.CompletedTask;

    /// <inheritdoc/>
    public override void PrintKeys(IReadOnlyList<KeyValue> keys)
    {
        if (!PrintsKeyTable)
        {
            base.PrintKeys(keys);
        }
        else if (keys.Count > 0)
        {
            var rows = keys.Select(key => new TableRow(Shown(Cells(key), _ttls.CellOf(key))));
            call.Print(Shown(KeyColumns, RemainingTtls.Column), [.. rows]);
        }
    }

    /// <inheritdoc/>
    public override void Print(PutAnswer response)
    {
        PrintLine($"OK, revision {response.Header.Revision}");
        if (response.Previous is { } previous)
        {
            PrintKeys([previous]);
        }
    }

    /// <inheritdoc/>
    public override void Print(WatchAnswer response)
    {
        if (response.Events.Count == 0)
        {
            base.Print(response);
            return;
        }

        call.Print(ChangeColumns, [.. response.Events.Select(Row)], withTitles: !_hasTitles);
        _hasTitles = true;
    }

    private TableRow Row(WatchEvent change)
    {
        var isPut = change.Kind == WatchEventKind.Put;
        return new TableRow(
            $"{change.Revision}", isPut ? "PUT" : "DELETE", Text(change.Key), isPut ? Text(change.Value) : "",
            change.Previous is { } previous ? Text(previous.Value) : "")
        {
            Style = isPut ? LineStyle.Plain : LineStyle.Dim,
        };
    }

    private string[] Cells(KeyValue key) =>
    [
        Text(key.Key), Text(key.Value), $"{key.Version}", $"{key.CreateRevision}", $"{key.ModRevision}",
        key.Lease == LeaseId.None ? "" : $"{key.Lease}",
    ];

    private T[] Shown<T>(T[] cells, T ttl) =>
        _ttls.AddTo(_parts == KeyParts.Keys ? [cells[0], .. cells[2..]] : cells, ttl);

    private string Text(Bytes bytes) => _isHex ? HexText.Of(bytes.Span) : $"{bytes}";
}
