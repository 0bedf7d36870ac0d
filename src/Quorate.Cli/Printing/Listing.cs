using System.Text.Json;
using Quorate.Cli.Commands;

namespace Quorate.Cli.Printing;

/// <summary>How things of one kind are printed, in each form that etcdctl has for them and in one for people.</summary>
/// <param name="Columns">etcdctl's columns, with dashes for blanks in their titles.</param>
/// <param name="Cells">One of them as a row.</param>
/// <param name="Fields">One of them as fields.</param>
/// <param name="Json">One of them as the properties of an object.</param>
internal sealed record Listing<T>(
    IReadOnlyList<TableColumn> Columns, Func<T, string[]> Cells, Action<FieldPrinter, T> Fields,
    Action<Utf8JsonWriter, T> Json)
{
    /// <summary>Whether there is only ever one: then JSON has no array around it.</summary>
    public bool IsSingle { get; init; }

    public void Print(Surroundings surroundings, OutputForm form, IReadOnlyList<T> items)
    {
        var output = surroundings.Out;
        switch (form)
        {
            case OutputForm.Json:
                var objects = string.Join(',', items.Select(item => EtcdJson.Object(json => Json(json, item))));
                output.WriteLine(IsSingle ? objects : $"[{objects}]");
                break;
            case OutputForm.Fields:
                foreach (var item in items)
                {
                    Fields(new FieldPrinter(output), item);
                    output.Write(IsSingle ? "" : output.NewLine);
                }

                break;
            case OutputForm.Table:
                BoxedTable.Print(output, Columns.Select(static column => column.Title), items.Select(Cells));
                break;
            case OutputForm.Wide:
            case OutputForm.Usual when surroundings.OutputIsTerminal:
                TableRow[] rows = [.. items.Select(item => new TableRow(Cells(item)))];
                TablePrinter.Print(surroundings, Columns, rows, isWide: form == OutputForm.Wide);
                break;
            default:
                foreach (var item in items)
                {
                    output.WriteLine(string.Join(", ", Cells(item)));
                }

                break;
        }
    }
}
