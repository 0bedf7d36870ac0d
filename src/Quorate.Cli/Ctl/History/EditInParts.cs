using System.CommandLine;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Errors;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client;
using Quorate.Node;

namespace Quorate.Cli.Ctl.History;

/// <summary>
/// Runs a revert, copy or move in several revisions. It previews every part before it writes the first, so a conflict
/// that already exists changes nothing.
/// </summary>
/// <param name="call">The command's connection.</param>
/// <param name="prompt">Asks for confirmation.</param>
/// <param name="rules">The options of the edit as a whole.</param>
/// <param name="send">Sends one request of the edit.</param>
internal sealed class EditInParts(
    ClientCall call, ConfirmationPrompt prompt, EditOptions rules, Func<EditOptions, Task<EditAnswer>> send)
{
    // A member that does not know parts plans the whole edit, and rejects a large one with these words.
    private const string AdviceOfOlderMembers = "do it in parts, with longer prefixes";

    private readonly DiffPrinter _printer = new(call);

    /// <summary>What the question calls the edit, such as "Revert".</summary>
    public required string Verb { get; init; }

    /// <summary>How the edit relates to its resolved revision, such as "back to".</summary>
    public required string Relation { get; init; }

    /// <summary>Whether <c>--in-parts</c> was given.</summary>
    public required bool IsRequested { get; init; }

    /// <summary>Whether <c>--yes</c> was given.</summary>
    public required bool IsConfirmed { get; init; }

    /// <summary>Whether it is a revert, which reads the history and needs confirmation at any size.</summary>
    public bool IsRevert { get; init; }

    /// <summary>Whether the edit's point is an age, which means another revision in each run.</summary>
    public bool HasAge { get; init; }

    public static Option<bool> CreateOption() => new(TypedCommand.InPartsOption)
    {
        Description = "Write as many revisions as the change needs. This is not atomic. Run the command again to "
            + "continue after an interruption.",
    };

    /// <summary>Runs the edit in one revision, unless parts are requested, or needed and accepted.</summary>
    public async Task RunAsync(Func<Task> runWhole, CancellationToken cancellationToken)
    {
        try
        {
            if (!IsRequested)
            {
                await runWhole();
                return;
            }
        }
        catch (QuorateException e) when (e.Reason == QuorateErrorReason.TooLarge && !IsConfirmed && prompt.CanAsk(call))
        {
            _printer.Line("The change is too large for one revision, so it is planned in parts.", LineStyle.Dim);
        }

        var plan = await PlanAsync(cancellationToken);
        PrintPlan(plan);
        if (!rules.DryRun && plan.Keys > 0)
        {
            await ConfirmAsync(plan, cancellationToken);
        }

        PrintResult(plan, rules.DryRun ? [] : await WriteAsync(plan, cancellationToken));
    }

    private async Task<PartsPlan> PlanAsync(CancellationToken cancellationToken)
    {
        var plan = new PartsPlan();
        using var progress = new ProgressDisplay(call.Context, "keys");
        var cursor = Bytes.Empty;
        do
        {
            var part = await SendAsync(rules with { DryRun = true, Cursor = cursor }, cancellationToken);
            plan.Add(cursor, part);
            cursor = part.Cursor;
            if (rules.DryRun && !call.WantsJson)
            {
                PrintChanges(part.Differences);
            }
            else if (!cursor.IsEmpty)
            {
                progress.Report("planning", plan.Keys, total: null);
            }
        }
        while (!cursor.IsEmpty);

        return plan;
    }

    private void PrintChanges(IEnumerable<KeyDifference> changes)
    {
        foreach (var change in changes)
        {
            _printer.Print(change, warns: true);
        }
    }

    private void PrintPlan(PartsPlan plan)
    {
        if (call.WantsJson)
        {
            return;
        }

        _printer.Line($"Plan: {plan.Preview.Counts} ({EditReport.BasisOf(plan.First!, Relation)})", LineStyle.Bold);
        if (!rules.DryRun)
        {
            PrintChanges(plan.Samples.OrderByDescending(ChangeKinds.Of));
        }

        if (!rules.DryRun && plan.Keys > plan.Samples.Count)
        {
            var more = plan.Keys - plan.Samples.Count;
            _printer.Line($"... and {more} more; {EditCalls.DryRunFlag} lists all keys", LineStyle.Dim);
        }

        plan.Preview.PrintNotes(call, listsAll: rules.DryRun);
    }

    private async Task ConfirmAsync(PartsPlan plan, CancellationToken cancellationToken)
    {
        if (plan.Revisions > 1)
        {
            call.Context.Warn(
                $"this is not atomic: other clients see each of its {plan.Revisions} parts as it is written. If it is "
                + $"interrupted, {StepToContinue(plan)}");
        }

        if (!IsConfirmed && (IsRevert || !IsRequested))
        {
            var question = $"{plan.Preview.Counts}. {Verb} in {Plural.Of(plan.Revisions, "part")}?";
            await prompt.RequireAsync(call, question, cancellationToken);
        }
        else if (!IsConfirmed && plan.Preview.Warnings.Count > 0)
        {
            await prompt.AskToContinueAsync(call, cancellationToken);
        }
    }

    // Returns the responses of the parts that wrote a revision, without their changes.
    private async Task<List<EditAnswer>> WriteAsync(PartsPlan plan, CancellationToken cancellationToken)
    {
        List<EditAnswer> written = [];
        var keys = 0L;
        using var progress = new ProgressDisplay(call.Context, "keys");
        try
        {
            foreach (var part in plan.Parts)
            {
                if (plan.Revisions > 1)
                {
                    progress.Report("writing", keys, plan.Keys);
                }

                var previewed = rules with { Cursor = part.Cursor, Preview = part.Preview };
                var done = await SendAsync(previewed, cancellationToken);
                keys += part.Keys;
                if (done.Revision > 0)
                {
                    written.Add(done with { Differences = [] });
                }
            }
        }
        catch (QuorateException e) when (written.Count > 0)
        {
            throw new CommandException(DescribeStop(e), e);
        }
        catch (CommandException e) when (written.Count > 0)
        {
            throw new CommandException(DescribeStop(e), e.InnerException as QuorateException) { Code = e.Code };
        }

        return written;

        string DescribeStop(Exception error) =>
            $"{written.Count} of {plan.Revisions} parts were written{AdviseAfter(error, plan)}. The next part failed: "
            + error.Message.Replace("; nothing was written", "");
    }

    // An election or a rate limit must not end an edit that may have been running for minutes.
    private async Task<EditAnswer> SendAsync(EditOptions part, CancellationToken cancellationToken)
    {
        try
        {
            return await Retry.RunAsync(
                () => send(part with { InParts = true }),
                error => error.IsTransient ? call.Options.Timeout : TimeSpan.Zero, cancellationToken);
        }
        catch (QuorateException e) when (e.Message.Contains(AdviceOfOlderMembers))
        {
            throw new CommandException(
                $"{e.Endpoint} runs an older version of Quorate, which cannot work in parts; upgrade it", e);
        }
    }

    private string AdviseAfter(Exception error, PartsPlan plan) => (error as QuorateException)?.Reason switch
    {
        QuorateErrorReason.Compacted => "",
        QuorateErrorReason.NoSpace when IsRevert =>
            $"; add space without compacting, which would discard the other keys, and {StepToContinue(plan)}",
        _ => $"; {StepToContinue(plan)}",
    };

    private string StepToContinue(PartsPlan plan) =>
        $"run the command again{(HasAge ? $" with --to {plan.First!.ResolvedRevision}" : "")} to continue";

    private void PrintResult(PartsPlan plan, List<EditAnswer> written)
    {
        var preview = plan.Preview;
        var (first, last) = (written.FirstOrDefault()?.Revision ?? 0, written.LastOrDefault()?.Revision ?? 0);
        if (!call.WantsJson)
        {
            var revisions = written.Count switch
            {
                0 => null,
                1 => $"revision {last}",
                var count => $"{count} revisions from {first} to {last}",
            };
            _printer.Line(preview.DescribeResult(rules.DryRun, revisions));
            return;
        }

        call.Context.Out.WriteLine(EtcdJson.Object(json =>
        {
            EtcdJson.WriteHeader(json, (written.LastOrDefault() ?? plan.First!).Header);
            json.WriteNumber("added", preview.Added);
            json.WriteNumber("changed", preview.Changed);
            json.WriteNumber("deleted", preview.Deleted);
            json.WriteNumber("parts", plan.Revisions);
            json.WriteNumber("first_revision", first);
            json.WriteNumber("revision", last);
            json.WriteNumber("resolved_revision", plan.First!.ResolvedRevision);
            preview.WriteNotes(json);
        }));
    }
}
