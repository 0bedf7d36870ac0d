using System.CommandLine;
using System.Globalization;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Keys;

/// <summary><c>quorate compact [REVISION]</c>, which etcdctl calls <c>compaction</c>.</summary>
internal static class CompactCommand
{
    public static Command Create(CliContext context)
    {
        var revision = new Argument<long?>("REVISION")
        {
            Description = "The oldest revision to keep. Defaults to the latest.",
            Arity = ArgumentArity.ZeroOrOne,
            CustomParser = result =>
            {
                var text = result.Tokens[0].Value;
                if (!long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) || number < 1)
                {
                    result.AddError("REVISION must be a whole number of at least 1");
                }

                return number;
            },
        };
        var physical = new Option<bool>("--physical") { Description = "Wait until the space has been reclaimed." };
        var options = new ClientOptions(context);
        var command = new Command("compact", "Discard the history before a revision.") { revision, physical };
        command.Aliases.Add("compaction");
        options.AddTo(command, printsKeys: true);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            var waits = parsed.GetValue(physical);
            var response = parsed.GetValue(revision) is null ? await ReadAnyKeyAsync(call, cancellationToken) : null;
            var oldest = parsed.GetValue(revision) ?? response!.Header.Revision;
            try
            {
                response = await call.AskSlowAsync(
                    "compacting", client => client.Kv.CompactAsync(oldest, waits, cancellationToken),
                    cancellationToken);
            }
            catch (QuorateException e) when (e.Reason == QuorateErrorReason.Compacted && response is not null && !waits)
            {
                // No history is left to discard. On a full disk, automatic compaction often gets there first.
            }

            call.NewPrinter().PrintCompacted(response, oldest);
            return ExitCodes.Ok;
        });
        return command;
    }

    // Every response header has the current revision, so any read will do.
    private static async Task<Answer> ReadAnyKeyAsync(ClientCall call, CancellationToken cancellationToken) =>
        await call.AskAsync(
            client => client.Kv.GetAsync(new byte[1], cancellationToken: cancellationToken), cancellationToken);
}
