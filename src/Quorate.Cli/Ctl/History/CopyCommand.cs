using System.CommandLine;
using Quorate.Cli.Common;
using Quorate.Cli.Ctl.Keys;
using Quorate.Client;

namespace Quorate.Cli.Ctl.History;

/// <summary><c>quorate cp KEY NEW_KEY</c> and <c>quorate mv KEY NEW_KEY</c></summary>
internal static class CopyCommand
{
    public static Command Create(CliContext context, bool isMove)
    {
        var source = new Argument<string>("KEY") { Description = "The source key or prefix." };
        var destination = new Argument<string>("NEW_KEY") { Description = "The destination key or prefix." };
        var prefix = new Option<bool>("--prefix")
        {
            Description = "Select all keys that start with KEY, and replace that prefix with NEW_KEY.",
        };
        var overwrite = new Option<bool>("--overwrite") { Description = "Replace existing keys instead of failing." };
        var (dryRun, options) = (EditCalls.DryRun(), new ClientOptions(context, EditCalls.Timeout));
        var command = new Command(isMove ? "mv" : "cp", $"{(isMove ? "Move" : "Copy")} a key or a prefix atomically.")
        {
            source, destination, prefix, overwrite, dryRun,
        };
        var flags = new EditFlags();
        flags.AddTo(command);
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            var (from, to, rules) = (Read(parsed, source), Read(parsed, destination), flags.Read(parsed));
            var copy = new CopyOptions
            {
                IsPrefix = parsed.GetValue(prefix),
                Overwrite = parsed.GetValue(overwrite),
                DryRun = parsed.GetValue(dryRun),
                Exclude = rules.Exclude,
                IncludeLeased = rules.IncludeLeased,
            };
            EditReport report;
            try
            {
                report = new(call, await call.EditAsync(
                    history => isMove
                        ? history.MoveAsync(from, to, copy, cancellationToken)
                        : history.CopyAsync(from, to, copy, cancellationToken),
                    cancellationToken));
            }
            catch (QuorateException e) when (e.Reason == QuorateErrorReason.KeyNotFound && !copy.IsPrefix)
            {
                throw new CommandException($"{e.Message}; add --prefix for all keys that start with it", e);
            }

            if (copy.DryRun)
            {
                report.PrintPreview("from", isDryRun: true);
            }
            else
            {
                report.Preview.PrintNotes(call, listsAll: false);
            }

            await report.PrintResultAsync(copy.DryRun);
            return ExitCodes.Ok;
        });
        return command;
    }

    private static byte[] Read(ParseResult parsed, Argument<string> key) => parsed.GetValue(key) is [_, ..] text
        ? ArgumentBytes.Of(text)
        : throw CommandException.Usage($"{key.Name} must not be empty");
}
