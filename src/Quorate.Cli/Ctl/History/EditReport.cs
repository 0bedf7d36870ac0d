using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Terminal;
using Quorate.Client;

namespace Quorate.Cli.Ctl.History;

/// <summary>Prints the preview or the result of a revert, copy or move.</summary>
internal sealed class EditReport(ClientCall call, EditAnswer edit)
{
    private readonly DiffPrinter _printer = new(call);

    public EditPreview Preview { get; } =
        new(Count(edit, ChangeKind.Delete), Count(edit, ChangeKind.Change), Count(edit, ChangeKind.Add))
        {
            Skipped = edit.SkippedKeys,
            Unlisted = edit.SkippedCount - edit.SkippedKeys.Count,
            Warnings = edit.Warnings,
        };

    /// <summary>The revision and time that an edit is based on, in words.</summary>
    public static string BasisOf(EditAnswer edit, string relation) =>
        $"{relation} revision {edit.ResolvedRevision}{(TimeOf(edit) is { } time ? $" of {time}" : "")}";

    /// <summary>Prints the preview, unless the output is JSON.</summary>
    /// <param name="relation">How the edit relates to its resolved revision, such as "back to".</param>
    /// <param name="isDryRun">A dry run lists every key.</param>
    public void PrintPreview(string relation, bool isDryRun)
    {
        (Preview with { Basis = edit.ResolvedRevision > 0 ? BasisOf(edit, relation) : null }).Print(
            call, edit.Differences, ChangeKinds.Of, one => _printer.Print(one, warns: true), isDryRun);
        if (!call.WantsJson && edit.Differences.Any(static difference => difference.ValuesOmitted))
        {
            _printer.Line("Some values are not shown, because the change is large.", LineStyle.Dim);
        }
    }

    /// <summary>Prints the final line, or the JSON object.</summary>
    public Task PrintResultAsync(bool isDryRun)
    {
        if (call.WantsJson)
        {
            var changes = edit.Differences.ToAsyncEnumerable();
            return ChangesJson.PrintAsync(call, edit.Header, changes, ChangesJson.Write, json =>
            {
                EtcdJson.WriteKeys(json, "skipped", edit.Skipped);
                json.WriteNumber("revision", edit.Revision);
                json.WriteNumber("resolved_revision", edit.ResolvedRevision);
                json.WriteString("resolved_time", TimeOf(edit));
                Preview.WriteNotes(json);
            });
        }

        _printer.Line(Preview.DescribeResult(isDryRun, edit.Revision == 0 ? null : $"revision {edit.Revision}"));
        return Task.CompletedTask;
    }

    private static string? TimeOf(EditAnswer edit) =>
        edit.ResolvedTime is { } time ? $"{HistoryPoint.AtTime(time)}" : null;

    private static int Count(EditAnswer edit, ChangeKind kind) =>
        edit.Differences.Count(difference => ChangeKinds.Of(difference) == kind);
}
