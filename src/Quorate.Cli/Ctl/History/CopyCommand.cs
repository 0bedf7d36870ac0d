using System.CommandLine;
using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Client;
using Quorate.Server.Services;

namespace Quorate.Cli.Ctl.History;

/// <summary><c>quorate cp KEY NEW_KEY</c> and <c>quorate mv KEY NEW_KEY</c></summary>
internal static class CopyCommand
{
    private const string Relation = "from";

    // The checks before a copy may have used up the user's rate limit.
    private static readonly TimeSpan BusyWait = TimeSpan.FromSeconds(3);

    public static Command Create(CliContext context, ConfirmationPrompt prompt, bool isMove)
    {
        var source = new Argument<string>("KEY") { Description = "The source key or prefix." };
        var destination = new Argument<string>("NEW_KEY") { Description = "The destination key or prefix." };
        var prefix = new Option<bool>("--prefix")
        {
            Description = "Replace the prefix KEY with NEW_KEY in all keys. End a folder with a slash.",
        };
        var overwrite = new Option<bool>("--overwrite") { Description = "Replace existing keys instead of failing." };
        var (dryRun, yes) = (EditCalls.DryRun(), ConfirmationPrompt.Yes());
        var inParts = EditInParts.CreateOption();
        var options = new ClientOptions(context, EditCalls.Timeout);
        var summary = $"{(isMove ? "Move" : "Copy")} a key or a prefix, atomically by default.";
        var command = new Command(isMove ? "mv" : "cp", summary)
        {
            source, destination, prefix, overwrite, dryRun, yes, inParts,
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
            var edit = new Mvcc.KeyEdit.Copy(from, to, copy.IsPrefix, isMove, copy.Overwrite);
            var isConfirmed = parsed.GetValue(yes);
            if (copy is { IsPrefix: false })
            {
                var warnings = await SlipCheck.OfCopyAsync(call, from, to, cancellationToken);
                await prompt.WarnAsync(call, warnings, isConfirmed || copy.DryRun, cancellationToken);
            }

            var parts = new EditInParts(
                call, prompt, copy, part => SendAsync(call, edit, (CopyOptions)part, cancellationToken))
            {
                Verb = isMove ? "Move" : "Copy",
                Relation = Relation,
                IsRequested = parsed.GetValue(inParts),
                IsConfirmed = isConfirmed,
            };
            await parts.RunAsync(
                () => CopyWholeAsync(call, prompt, edit, copy, isConfirmed, cancellationToken), cancellationToken);
            return ExitCodes.Ok;
        });
        return command;
    }

    private static async Task CopyWholeAsync(
        ClientCall call, ConfirmationPrompt prompt, Mvcc.KeyEdit.Copy edit, CopyOptions copy, bool isConfirmed,
        CancellationToken cancellationToken)
    {
        List<string> shown = [];
        if (copy is { IsPrefix: true, DryRun: false } && !call.WantsJson
            && (FolderPrefix.EndsInName(edit.Source.Span) || FolderPrefix.EndsInName(edit.Destination.Span)))
        {
            var plan = await SendAsync(call, edit, copy with { DryRun = true }, cancellationToken);
            shown = PrefixCheck.OfPlan(edit, plan);
            await prompt.WarnAsync(call, shown, isConfirmed, cancellationToken);
        }

        var done = await Retry.RunAsync(
            () => SendAsync(call, edit, copy, cancellationToken), e => e.IsBusy ? BusyWait : TimeSpan.Zero,
            cancellationToken);
        var report = new EditReport(
            call, done with { Warnings = [.. PrefixCheck.OfPlan(edit, done).Union(done.Warnings).Except(shown)] });
        if (copy.DryRun)
        {
            report.PrintPreview(Relation, isDryRun: true);
        }
        else
        {
            report.Preview.PrintNotes(call, listsAll: false);
        }

        await report.PrintResultAsync(copy.DryRun);
    }

    private static async Task<EditAnswer> SendAsync(
        ClientCall call, Mvcc.KeyEdit.Copy edit, CopyOptions options, CancellationToken cancellationToken)
    {
        try
        {
            return await call.EditAsync(
                history => edit.IsMove
                    ? history.MoveAsync(edit.Source, edit.Destination, options, cancellationToken)
                    : history.CopyAsync(edit.Source, edit.Destination, options, cancellationToken),
                cancellationToken);
        }
        catch (QuorateException e) when (e.Reason == QuorateErrorReason.KeyNotFound && !edit.IsPrefix)
        {
            throw new CommandException($"{e.Message}; add --prefix for all keys that start with it", e);
        }
    }

    private static byte[] Read(ParseResult parsed, Argument<string> key) => parsed.GetValue(key) is [_, ..] text
        ? ArgumentBytes.Of(text)
        : throw CommandException.Usage($"{key.Name} must not be empty");
}
