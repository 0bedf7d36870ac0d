using System.CommandLine;
using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Text;
using Quorate.Client;
using Quorate.Server.Services;

namespace Quorate.Cli.Ctl.History;

/// <summary>
/// <c>quorate purge-history KEY</c>. It is not a subcommand of <c>history</c>, because <c>history purge</c> would mean
/// the history of a key named "purge".
/// </summary>
internal static class PurgeHistoryCommand
{
    private const int CheckedChangesMax = 10_000;

    public static Command Create(CliContext context, ConfirmationPrompt prompt)
    {
        var key = new Argument<string>("KEY") { Description = "The key. Its current value is kept." };
        var prefix = new Option<bool>("--prefix") { Description = "Select all keys that start with KEY." };
        var (yes, options) = (ConfirmationPrompt.Yes(), new ClientOptions(context, EditCalls.Timeout));
        var command = new Command("purge-history", "Permanently discard a key's earlier versions.")
        {
            key, prefix, yes,
        };
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            Bytes name = parsed.GetValue(key) is [_, ..] text
                ? ArgumentBytes.Of(text)
                : throw CommandException.Usage("KEY must not be empty");
            var keys = parsed.GetValue(prefix) ? KeyRange.Prefix(name) : name;
            var what = $"{(keys.IsOneKey ? "" : "the keys that start with ")}{DiffPrinter.Quote(name)}";
            if (PrefixCheck.Applies(keys))
            {
                var warnings = await CheckPrefixAsync(call, keys, cancellationToken);
                await prompt.WarnAsync(call, warnings, isConfirmed: true, cancellationToken);
            }

            if (!parsed.GetValue(yes))
            {
                Warn(call, what);
                await prompt.RequireAsync(call, "Purge?", cancellationToken);
            }

            var purged = await call.AskSlowAsync(
                "purging", client => client.History.PurgeAsync(keys, cancellationToken), cancellationToken);
            if (purged.Matched == 0)
            {
                throw new CommandException($"found no history of {what}; check the spelling, unless it is already gone")
                {
                    Code = "not_found",
                };
            }

            context.Out.WriteLine(call.WantsJson
                ? EtcdJson.Object(json =>
                {
                    EtcdJson.WriteHeader(json, purged.Header);
                    json.WriteNumber("matched", purged.Matched);
                    json.WriteNumber("compact_revision", purged.CompactRevision);
                })
                : $"Purged the history of {Plural.Of(purged.Matched, "key")}. Current values and backups are kept.");
            return ExitCodes.Ok;
        });
        return command;
    }

    // Deleted keys have history too, so the latest changes are checked along with the current keys.
    private static async Task<List<string>> CheckPrefixAsync(
        ClientCall call, KeyRange keys, CancellationToken cancellationToken)
    {
        var sample = await PrefixCheck.SampleAsync(call, keys.Key, cancellationToken);
        var history = await call.AskAsync(
            client => client.History.GetChangesAsync(keys, new() { KeysOnly = true }, cancellationToken),
            cancellationToken);
        var changed = history.Changes.Take(CheckedChangesMax).Select(static change => change.Key.Memory);
        return FolderPrefix.CheckSelection(
            keys.Key.Memory, [.. sample, .. await changed.ToListAsync(cancellationToken)]);
    }

    private static void Warn(ClientCall call, string what)
    {
        if (!call.WantsJson)
        {
            call.Context.Out.WriteLine($"This permanently discards all earlier versions of {what}.");
            call.Context.Out.WriteLine(
                "It also compacts etcd's API up to the last of them, so watchers that lag behind must restart.");
        }
    }
}
