using System.CommandLine;
using Quorate.Cli.Common;
using Quorate.Client;

namespace Quorate.Cli.Ctl.History;

/// <summary><c>quorate diff PREFIX --from POINT [--to POINT]</c></summary>
internal static class DiffCommand
{
    public static Command Create(CliContext context)
    {
        var prefix = new PrefixArgument("The prefix of the keys; '' selects all keys.", isOptional: false);
        var from = PointOption.Create("--from", $"The point to compare from (required): {PointOption.Forms}.");
        var to = PointOption.Create("--to", "The point to compare to. [default: now]");
        var keysOnly = new Option<bool>("--keys-only") { Description = "Do not print values." };
        var options = new ClientOptions(context) { FailsOverEarly = true };
        var command = new Command("diff", "Compare keys between two points in history.") { from, to, keysOnly };
        prefix.AddTo(command);
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            var keys = prefix.Read(parsed)!.Value;
            var before = parsed.GetValue(from)
                ?? throw CommandException.Usage($"--from is missing; give {PointOption.Forms}");
            var after = parsed.GetValue(to) ?? HistoryPoint.Now;
            var diff = await call.AskAsync(
                client => client.History.DiffAsync(keys, before, after, parsed.GetValue(keysOnly), cancellationToken),
                cancellationToken);
            await (call.WantsJson ? PrintJsonAsync(call, diff) : PrintAsync(call, diff));
            return ExitCodes.Ok;
        });
        return command;
    }

    private static Task PrintJsonAsync(ClientCall call, DiffAnswer diff) =>
        ChangesJson.PrintAsync(call, diff.Header, diff.Differences, ChangesJson.Write, json =>
        {
            json.WriteNumber("from_revision", diff.FromRevision);
            json.WriteNumber("to_revision", diff.ToRevision);
        });

    private static async Task PrintAsync(ClientCall call, DiffAnswer diff)
    {
        var (printer, count) = (new DiffPrinter(call), 0L);
        await foreach (var difference in diff.Differences.TakeWhile(_ => !call.Context.IsOutputClosed()))
        {
            printer.Print(difference, ChangeKinds.Of(difference));
            count++;
        }

        if (call.WantsTable)
        {
            printer.Line($"{Plural.Of(count, "difference")} from revision {diff.FromRevision} to {diff.ToRevision}");
        }
    }
}
