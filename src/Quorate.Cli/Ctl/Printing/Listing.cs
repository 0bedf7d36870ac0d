using System.Text.Json;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;

namespace Quorate.Cli.Ctl.Printing;

/// <summary>Describes how to print a list of items in each etcdctl format and as a readable table.</summary>
/// <param name="Columns">etcdctl's columns, with dashes in place of the spaces in their titles.</param>
/// <param name="Cells">Converts an item to a table row.</param>
/// <param name="Fields">Prints an item as fields.</param>
/// <param name="Json">Writes an item's JSON properties.</param>
internal sealed record Listing<T>(
    IReadOnlyList<TableColumn> Columns, Func<T, string[]> Cells, Action<FieldPrinter, T> Fields,
    Action<Utf8JsonWriter, T> Json)
{
    /// <summary>Whether there is always exactly one item, so that JSON needs no array.</summary>
    public bool IsSingle { get; init; }

    public void Print(CliContext context, OutputFormat form, IReadOnlyList<T> items)
    {
        var output = context.Out;
        switch (form)
        {
            case OutputFormat.Json:
                var objects = string.Join(',', items.Select(item => EtcdJson.Object(json => Json(json, item))));
                output.WriteLine(IsSingle ? objects : $"[{objects}]");
                break;
            case OutputFormat.Fields:
                foreach (var item in items)
                {
                    Fields(new FieldPrinter(output), item);
                    output.Write(IsSingle ? "" : output.NewLine);
                }

                break;
            case OutputFormat.Table:
                BoxedTable.Print(output, Columns.Select(static column => column.Title), items.Select(Cells));
                break;
            case OutputFormat.Wide:
            case OutputFormat.Usual when context.OutputIsTerminal:
                TableRow[] rows = [.. items.Select(item => new TableRow(Cells(item)))];
                TablePrinter.Print(context, Columns, rows, isWide: form == OutputFormat.Wide);
                break;
            default:
                foreach (var item in items)
                {
                    output.WriteLine(TerminalText.Escape(string.Join(", ", Cells(item))));
                }

                break;
        }
    }
}
