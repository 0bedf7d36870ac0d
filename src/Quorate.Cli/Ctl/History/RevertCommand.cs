using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Client;

namespace Quorate.Cli.Ctl.History;

/// <summary><c>quorate revert PREFIX --to POINT</c> and <c>quorate revert [PREFIX] --revision N</c></summary>
internal sealed class RevertCommand(ConfirmationPrompt prompt)
{
    private readonly PrefixArgument _prefix = new(
        "The prefix of the keys. Optional with --revision.", isOptional: true);

    private readonly Option<HistoryPoint?> _to = PointOption.Create(
        "--to", $"Return the keys to this point, and delete those created since: {PointOption.Forms}.");

    private readonly Option<long> _revision = NumberOption.Create("--revision", "Undo only this revision's changes.");
    private readonly Option<bool> _all = new("--all") { Description = "Revert all keys instead of a prefix." };
    private readonly Option<bool> _yes = ConfirmationPrompt.Yes();
    private readonly Option<bool> _dryRun = EditCalls.DryRun();
    private readonly Option<bool> _inParts = EditInParts.CreateOption();
    private readonly EditFlags _flags = new();

    public Command Create(CliContext context)
    {
        var options = new ClientOptions(context, EditCalls.Timeout);
        var command = new Command("revert", "Undo a revision, or return keys to a past point.")
        {
            _to, _revision, _all, _yes, _dryRun, _inParts,
        };
        _prefix.AddTo(command);
        _flags.AddTo(command);
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult parsed, ClientCall call, CancellationToken cancellationToken)
    {
        var (keys, isDryRun) = (_prefix.Read(parsed), parsed.GetValue(_dryRun));
        if (FaultIn(parsed, keys) is { } fault)
        {
            throw CommandException.Usage(fault);
        }

        var rules = _flags.Read(parsed) with { DryRun = isDryRun };
        var edit = new EditInParts(call, prompt, rules, SendAsync)
        {
            Verb = "Revert",
            Relation = RelationOf(parsed),
            IsRequested = parsed.GetValue(_inParts),
            IsConfirmed = parsed.GetValue(_yes),
            IsRevert = true,
            HasAge = parsed.GetValue(_to) is { Age: not null },
        };
        await edit.RunAsync(
            () => RevertWholeAsync(parsed, call, rules, SendAsync, cancellationToken), cancellationToken);
        return ExitCodes.Ok;

        async Task<EditAnswer> SendAsync(EditOptions options)
        {
            var scope = keys ?? KeyRange.All;
            var plan = await call.EditAsync(
                history => parsed.GetValue(_to) is { } point
                    ? history.RevertAsync(scope, point, options, cancellationToken)
                    : history.RevertRevisionAsync(parsed.GetValue(_revision), keys, options, cancellationToken),
                cancellationToken);
            var revert = new Mvcc.KeyEdit.Revert(new(scope.Key.Memory, scope.End.Memory), To: default);
            return plan with { Warnings = [.. PrefixCheck.OfPlan(revert, plan).Union(plan.Warnings)] };
        }
    }

    private async Task RevertWholeAsync(
        ParseResult parsed, ClientCall call, EditOptions rules, Func<EditOptions, Task<EditAnswer>> send,
        CancellationToken cancellationToken)
    {
        var (keys, isDryRun) = (_prefix.Read(parsed), rules.DryRun);
        var preview = await send(rules with { DryRun = true });
        var report = new EditReport(call, preview);
        report.PrintPreview(RelationOf(parsed), isDryRun);
        if (call.WantsTable && keys is { } range && (isDryRun || !parsed.GetValue(_yes)))
        {
            var history = await call.AskAsync(
                client => client.History.GetChangesAsync(range, new() { KeysOnly = true }, cancellationToken),
                cancellationToken);
            call.Context.Error.WriteLine(HistoryReport.DescribeReach(history));
        }

        if (!isDryRun && preview.Differences.Count > 0)
        {
            if (!parsed.GetValue(_yes))
            {
                await prompt.RequireAsync(call, $"{report.Preview.Counts}. Revert?", cancellationToken);
            }

            report = new EditReport(call, await send(rules with { Preview = preview.Preview }));
        }

        await report.PrintResultAsync(isDryRun);
    }

    private string RelationOf(ParseResult parsed) => parsed.GetValue(_to) is null ? "undo" : "back to";

    private string? FaultIn(ParseResult parsed, KeyRange? keys) =>
        (parsed.GetValue(_to), parsed.GetResult(_revision)) switch
        {
            (null, null) => "use --revision N to undo one revision, or --to POINT to return to an earlier state",
            (not null, not null) => "--to and --revision cannot be combined",
            (null, _) when parsed.GetValue(_revision) < 1 => "--revision must be at least 1",
            _ when parsed.GetValue(_all) =>
                keys is null || keys == KeyRange.All ? null : "--all cannot be combined with PREFIX",
            _ when keys == KeyRange.All => "an empty PREFIX would select all keys; use --all if you mean that",
            (_, null) when keys is null => "PREFIX is missing; use --all to revert all keys",
            _ => null,
        };
}
