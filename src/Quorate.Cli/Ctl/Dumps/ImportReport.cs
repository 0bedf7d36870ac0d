using System.Text.Json;
using Quorate.Cli.Ctl.History;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Terminal;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>Prints what an import has changed, or the diff of a dry run.</summary>
internal sealed class ImportReport(ImportPlan plan, long revision, bool isAtomic, bool isDryRun)
{
    private readonly int _added = plan.Changes.Count(change => change.Old is null);
    private readonly int _deleted = plan.Changes.Count(change => change.New is null);

    public bool HasChanges => plan.Changes.Count > 0;

    private int Changed => plan.Changes.Count - _added - _deleted;

    public void Print(ClientCall call, IEnumerable<string> warnings, CancellationToken cancellationToken)
    {
        var output = call.Context.Out;
        var preview = new EditPreview(_deleted, Changed, _added)
        {
            Basis = $"compared with revision {revision}",
            Skipped = plan.Skipped,
        };
        if (call.WantsJson)
        {
            output.WriteLine(EtcdJson.Object(json => Write(json, preview with { Warnings = [.. warnings] })));
            return;
        }

        if (isDryRun && plan.Changes.Count > 0)
        {
            var sampler = new ValueSampler(isEnabled: true);
            var values = plan.ReadForReview(cancellationToken).TakeWhile(_ => !sampler.IsFull)
                .ToDictionary(put => put.Key, put => sampler.Take(put.Value));

            // The preview groups its items in memory, and indexes are smaller than changes.
            preview.Print(
                call, Enumerable.Range(0, plan.Changes.Count), at => plan.Changes[at].Kind,
                at =>
                {
                    output.WriteLine(LineOf(plan.Changes[at], values).Painted(call.Context.HasColor));
                    new DiffPrinter(call).Warn(plan.Changes[at].Key, plan.WarningOf(plan.Changes[at]));
                },
                listsAll: true);
        }
        else
        {
            preview.PrintNotes(call, listsAll: isDryRun);
        }

        var how = preview.SkippedSuffix
            + (plan.Changes.Count == 0 ? "" : isAtomic ? " (one transaction)" : " (several transactions)");
        output.WriteLine(isDryRun
            ? $"Dry run: {_added} to add, {Changed} to change, {_deleted} to delete, {plan.Unchanged} unchanged{how}"
            : $"Imported: {_added} added, {Changed} changed, {_deleted} deleted, {plan.Unchanged} unchanged{how}");
    }

    private static ScreenLine LineOf(ImportChange change, Dictionary<ImportKey, ValueSample> values)
    {
        var key = ImportSource.Quote(change.Key);
        var value = change.New is { } put ? values.GetValueOrDefault(put) ?? new(put.Length, []) : null;
        return change.Kind switch
        {
            ChangeKind.Add => new($"+ {key} = {Show(value!)}", LineStyle.Good),
            ChangeKind.Delete => new($"- {key} = {Show(change.Old!)}", LineStyle.Bad),
            _ => new($"~ {key} = {Show(change.Old!)} -> {Show(value!)}", LineStyle.Literal),
        };
    }

    private static string Show(ValueSample value) =>
        ImportSource.Quote(value.Start) + (value.Start.Length < value.Length ? $"... ({value.Length} bytes)" : "");

    private void Write(Utf8JsonWriter json, EditPreview preview)
    {
        json.WriteNumber("added", _added);
        json.WriteNumber("changed", Changed);
        json.WriteNumber("deleted", _deleted);
        json.WriteNumber("unchanged", plan.Unchanged);
        json.WriteBoolean("atomic", isAtomic);
        preview.WriteNotes(json);
        if (!isDryRun)
        {
            return;
        }

        json.WriteStartArray("changes");
        foreach (var change in plan.Changes)
        {
            json.WriteStartObject();
            json.WriteString("op", change.Old is null ? "add" : change.New is null ? "delete" : "change");
            json.WriteBase64String("key", change.Key);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
