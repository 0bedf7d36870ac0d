using System.CommandLine;
using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.History;

/// <summary><c>quorate diff PREFIX --from POINT [--to POINT]</c> and <c>quorate diff PREFIX OTHER_PREFIX</c></summary>
internal static class DiffCommand
{
    public static Command Create(CliContext context)
    {
        var prefix = new PrefixArgument("The prefix of the keys; '' selects all keys.", isOptional: false);
        var other = new Argument<string?>("OTHER_PREFIX")
        {
            Description = "Instead of --from: show how this folder differs from the folder PREFIX now.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var from = PointOption.Create("--from", $"The point to compare from: {PointOption.Forms}.");
        var to = PointOption.Create("--to", "The point to compare to. [default: now]");
        var keysOnly = new Option<bool>("--keys-only") { Description = "Do not print values." };
        var options = new ClientOptions(context) { FailsOverEarly = true };
        var exitCode = new ExitCodeFlag(dryRun: null);
        var command = new Command("diff", "Compare two prefixes, or two points in history.")
        {
            from, to, keysOnly, exitCode.Option,
        };
        prefix.AddTo(command);
        command.Arguments.Add(other);
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            var (keys, before, after) = (prefix.Read(parsed)!.Value, parsed.GetValue(from), parsed.GetValue(to));
            var count = await ((parsed.GetValue(other), before) switch
            {
                (null, { } point) => CompareHistoryAsync(point),
                (null, null) => throw CommandException.Usage(
                    $"--from is missing; give {PointOption.Forms}, or name a second prefix"),
                _ when (before ?? after) is not null =>
                    throw CommandException.Usage($"{other.Name} cannot be combined with --from or --to"),
                ([_, ..] name, _) when keys != KeyRange.All => ComparePrefixesAsync(ArgumentBytes.Of(name)),
                _ => throw CommandException.Usage("the two prefixes must not be empty"),
            });
            return exitCode.Of(parsed, differs: count > 0);

            async Task<long> CompareHistoryAsync(HistoryPoint point)
            {
                var diff = await call.AskAsync(
                    client => client.History.DiffAsync(
                        keys, point, after ?? HistoryPoint.Now, parsed.GetValue(keysOnly), cancellationToken),
                    cancellationToken);
                return await PrintAsync(call, diff, $"revision {diff.FromRevision} to {diff.ToRevision}", warns: false);
            }

            async Task<long> ComparePrefixesAsync(Bytes name)
            {
                var first = PrefixComparison.AsFolder(keys);
                var second = PrefixComparison.AsFolder(keys.IsOneKey ? name : KeyRange.Prefix(name));
                var diff = await PrefixComparison.RunAsync(
                    call, first, second, parsed.GetValue(keysOnly), cancellationToken);
                var sides = $"{DiffPrinter.Quote(first.Key)} to {DiffPrinter.Quote(second.Key)}";
                return await PrintAsync(call, diff, sides, warns: true);
            }
        });
        return command;
    }

    // Returns the number of differences that it has seen.
    private static async Task<long> PrintAsync(ClientCall call, DiffAnswer diff, string sides, bool warns)
    {
        var count = 0L;
        var differences = diff.Differences.Select(difference =>
        {
            count++;
            return difference;
        });
        if (call.WantsJson)
        {
            await ChangesJson.PrintAsync(call, diff.Header, differences, ChangesJson.Write, json =>
            {
                json.WriteNumber("from_revision", diff.FromRevision);
                json.WriteNumber("to_revision", diff.ToRevision);
            });
            return count;
        }

        var printer = new DiffPrinter(call);
        await foreach (var difference in differences.TakeWhile(_ => !call.Context.IsOutputClosed()))
        {
            printer.Print(difference, warns);
        }

        if (call.WantsTable)
        {
            printer.Line($"{Plural.Of(count, "difference")} from {sides}");
        }

        return count;
    }
}
