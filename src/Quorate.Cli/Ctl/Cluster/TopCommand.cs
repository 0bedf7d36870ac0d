using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Quorate.Cli.Ctl.Policies;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client;
using Quorate.Client.Admin;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary><c>quorate top</c>: the busiest users, addresses and prefixes of the cluster.</summary>
internal static class TopCommand
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private static readonly TableColumn[] Columns =
    [
        new("kind"), new("name") { MayBeCut = true }, new("requests/s") { IsNumber = true },
        new("KiB/s") { IsNumber = true }, new("ms/s") { IsNumber = true }, new("rejected/s") { IsNumber = true },
    ];

    private static readonly TableColumn[] SpaceColumns =
    [
        new("kind"), new("name") { MayBeCut = true }, new("stored") { IsNumber = true },
        new("history") { IsNumber = true },
    ];

    public static Command Create(CliContext context)
    {
        var options = new ClientOptions(context);
        var by = new Option<string>("--by")
        {
            Description = "What to sort by.",
            DefaultValueFactory = _ => "requests",
        }.AcceptOnlyFromAmong("requests", "bytes", "time");
        var limit = NumberOption.Create("--limit", "The number of rows of each kind.", usual: 10, most: 100);
        var once = new Option<bool>("--once") { Description = "Print one report and exit, as in a pipe." };
        var command = new Command("top", "Show the busiest users, addresses and prefixes.") { by, limit, once };
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            var order = Enum.Parse<TopOrder>(parsed.GetValue(by)!, ignoreCase: true);
            var rows = parsed.GetValue(limit) is > 0 and var given
                ? (int)given
                : throw CommandException.Usage("--limit must be at least 1");
            var report = await ReadAsync(cancellationToken);
            return call.Form == OutputFormat.Usual && context.CanDraw && !parsed.GetValue(once)
                ? await ShowLiveAsync(context, report, ReadAsync, cancellationToken)
                : Print(call, report);

            Task<TopReport> ReadAsync(CancellationToken stop) =>
                call.AskAsync(client => client.Admin.GetTopAsync(order, rows, stop), stop);
        });
        return command;
    }

    private static int Print(ClientCall call, TopReport report)
    {
        if (call.WantsJson)
        {
            call.Context.Out.WriteLine(JsonSerializer.Serialize(report, TopJson.Default.TopReport));
        }
        else
        {
            var tables = TablesOf(report, int.MaxValue, call.WantsTable ? TerminalText.Escape : TablePrinter.Word);
            foreach (var (columns, rows) in tables)
            {
                call.Context.Out.Write(columns == Columns ? "" : call.Context.Out.NewLine);
                call.Print(columns, [.. rows.Select(static cells => new TableRow(cells))]);
            }

            WarningsOf(report).ForEach(call.Context.Error.WriteLine);
        }

        return ExitCodes.Ok;
    }

    private static async Task<int> ShowLiveAsync(
        CliContext context, TopReport report, Func<CancellationToken, Task<TopReport>> read,
        CancellationToken cancellationToken)
    {
        using var interruption = new Interruption(context, cancellationToken);
        using var screen = new TerminalPainter(context);
        for (var warnings = WarningsOf(report); !interruption.HasCome;)
        {
            screen.Paint((width, height) => new(Compose(report, warnings, width, height), height - 1, 0));
            try
            {
                await Task.Delay(Interval, context.Time, interruption.Token);
                report = await read(interruption.Token);
                warnings = WarningsOf(report);
            }
            catch (QuorateException error) when (!error.IsAccessDenied)
            {
                warnings = [$"warning: these figures are out of date: {TablePrinter.Printable(error.Message)}"];
            }
            catch (OperationCanceledException) when (interruption.HasCome)
            {
                break;
            }
        }

        return ExitCodes.Ok;
    }

    private static ScreenLine[] Compose(TopReport report, List<string> warnings, int width, int height)
    {
        var responded = report.Members.Count(static member => member.Error is null);
        List<ScreenLine> lines =
        [
            new($"Averages over {report.WindowSeconds} s on {responded} of "
                + $"{Plural.Of(report.Members.Count, "member")}. Press Ctrl-C to exit."),
            .. warnings.Select(warning => new ScreenLine(TableText.Cut(warning, width), LineStyle.Bad)),
        ];
        var (space, each) = (height - lines.Count - 1, height);
        while (each > 1 && TablesOf(report, each, static name => name).Sum(static one => one.Rows.Count + 2) > space)
        {
            each--;
        }

        lines.AddRange(TablesOf(report, each, TerminalText.Escape).SelectMany(table => TableText
            .Lay(table.Columns, [.. table.Rows], width)
            .Select(static (text, at) => new ScreenLine(text, at == 0 ? LineStyle.Bold : LineStyle.Plain))
            .Prepend(new ScreenLine(""))));
        return [.. lines.Concat(Enumerable.Repeat(new ScreenLine(""), height)).Take(height)];
    }

    private static IEnumerable<(TableColumn[] Columns, List<string[]> Rows)> TablesOf(
        TopReport report, int each, Func<string, string> escape)
    {
        yield return (Columns, [.. RowsOf(report, each, escape)]);
        if (report.Space is { Count: > 0 })
        {
            yield return (SpaceColumns, [.. report.Space.Take(each).Select(row => new[]
            {
                "space", row.Name.Length == 0 ? "*" : escape(row.Name), PolicyPrinter.Size(row.StoredBytes),
                PolicyPrinter.Size(row.HistoryBytes),
            })]);
        }
    }

    private static IEnumerable<string[]> RowsOf(TopReport report, int each, Func<string, string> escape)
    {
        return Of("user", report.Users).Concat(Of("address", report.Addresses)).Concat(Of("prefix", report.Prefixes));

        IEnumerable<string[]> Of(string kind, IReadOnlyList<TopRow> rows) => rows.Take(each).Select(row => new[]
        {
            kind, escape(row.Name), Rate(row.Requests), Rate(row.Bytes / 1024.0), Rate(row.Seconds * 1000),
            Rate(row.Rejected),
        });

        string Rate(double total) => (total / report.WindowSeconds).ToString("0.0", CultureInfo.InvariantCulture);
    }

    private static List<string> WarningsOf(TopReport report) =>
    [
        .. report.Members.Where(static member => member.Error is not null).Select(static member =>
            TablePrinter.Printable(
                $"warning: {(member.Name.Length > 0 ? member.Name : member.Id)} is not included: {member.Error}")),
    ];
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(TopReport))]
internal sealed partial class TopJson : JsonSerializerContext;
