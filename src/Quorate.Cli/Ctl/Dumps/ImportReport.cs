using System.Text.Json;
using Quorate.Cli.Common;
using Quorate.Cli.Ctl.Printing;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>Prints what an import has changed, or the diff of a dry run.</summary>
internal sealed class ImportReport(ImportPlan plan, bool isAtomic, bool isDryRun)
{
    private readonly int _added = plan.Changes.Count(change => change.Old is null);
    private readonly int _deleted = plan.Changes.Count(change => change.New is null);

    private int Changed => plan.Changes.Count - _added - _deleted;

    public void Print(ClientCall call, IEnumerable<string> warnings)
    {
        var output = call.Context.Out;
        if (call.WantsJson)
        {
            output.WriteLine(EtcdJson.Object(json => Write(json, warnings)));
            return;
        }

        foreach (var change in isDryRun ? plan.Changes : [])
        {
            output.WriteLine(LineOf(change).Painted(call.Context.HasColor));
        }

        var how = plan.Changes.Count == 0 ? "" : isAtomic ? " (one transaction)" : " (several transactions)";
        output.WriteLine(isDryRun
            ? $"Dry run: {_added} to add, {Changed} to change, {_deleted} to delete, {plan.Unchanged} unchanged{how}"
            : $"Imported: {_added} added, {Changed} changed, {_deleted} deleted, {plan.Unchanged} unchanged{how}");
    }

    private static ScreenLine LineOf(ImportChange change) => (change.Old, change.New) switch
    {
        (null, var added) => new($"+ {Quote(change.Key.Span)} = {Show(added!)}", LineStyle.Good),
        ({ } old, null) => new($"- {Quote(change.Key.Span)} = {Show(old)}", LineStyle.Bad),
        ({ } old, { } value) => new($"~ {Quote(change.Key.Span)} = {Show(old)} -> {Show(value)}", LineStyle.Literal),
    };

    private static string Show(ValueDigest value) =>
        Quote(value.Start) + (value.Start.Length < value.Length ? $"... ({value.Length} bytes)" : "");

    private static string Quote(ReadOnlySpan<byte> bytes) => QuotedBytes.Write(bytes, onlyAscii: false);

    private void Write(Utf8JsonWriter json, IEnumerable<string> warnings)
    {
        json.WriteNumber("added", _added);
        json.WriteNumber("changed", Changed);
        json.WriteNumber("deleted", _deleted);
        json.WriteNumber("unchanged", plan.Unchanged);
        json.WriteBoolean("atomic", isAtomic);
        EtcdJson.WriteTexts(json, "warnings", [.. warnings]);
        if (!isDryRun)
        {
            return;
        }

        json.WriteStartArray("changes");
        foreach (var change in plan.Changes)
        {
            json.WriteStartObject();
            json.WriteString("op", change.Old is null ? "add" : change.New is null ? "delete" : "change");
            json.WriteBase64String("key", change.Key.Span);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
