using System.CommandLine;
using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Client;

namespace Quorate.Cli.Ctl.History;

/// <summary><c>quorate history KEY [RANGE_END]</c></summary>
internal static class KeyHistoryCommand
{
    private const int TerminalRevisions = 20;

    public static Command Create(CliContext context)
    {
        var (keys, options) = (KeyOptions.ToRead(), new ClientOptions(context) { FailsOverEarly = true });
        var since = PointOption.Create("--since", $"Only changes at or after this point: {PointOption.Forms}.");
        var until = PointOption.Create("--until", "Only changes at or before this point.");
        var author = new Option<string?>("--author")
        {
            Description = "Only changes by this user, client address or expired lease.",
            HelpName = "NAME",
        };
        var limit = NumberOption.Create(
            "--limit",
            $"The maximum number of revisions; 0 means no limit. The default is {TerminalRevisions} on a terminal.");
        var keysOnly = new Option<bool>("--keys-only") { Description = "Do not print values." };
        var command = new Command("history", "Show who changed or deleted keys, and when.")
        {
            since, until, author, limit, keysOnly,
        };
        keys.AddTo(command);
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            var shortens = new DiffPrinter(call).Shortens;
            var filter = new ChangesOptions
            {
                Since = parsed.GetValue(since),
                Until = parsed.GetValue(until) ?? HistoryPoint.Now,
                Author = parsed.GetValue(author) is not "" and var name
                    ? name
                    : throw CommandException.Usage("--author must not be empty"),
                KeysOnly = parsed.GetValue(keysOnly),
                LimitPerRevision = shortens ? DiffPrinter.KeysMax : 0,
            };
            var range = keys.Read(parsed);
            var history = await call.AskAsync(
                client => client.History.GetChangesAsync(range, filter, cancellationToken), cancellationToken);
            var revisions = shortens && parsed.GetResult(limit) is null ? TerminalRevisions : parsed.GetValue(limit);
            await new HistoryReport(call, history, revisions).PrintAsync(range, filter);
            return ExitCodes.Ok;
        });
        return command;
    }
}
