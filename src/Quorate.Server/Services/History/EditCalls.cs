using System.Security.Cryptography;
using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>What an edit has changed, or would change. Its revision is 0 if nothing was written.</summary>
internal sealed record EditResult(
    Revision At, long Revision, KeyTransition[] Changes, IReadOnlyList<EditSkip> Skipped, byte[] Preview)
{
    /// <summary>
    /// Whether an earlier call with the same request id already wrote this edit. If so, the result lists only the
    /// changes that are still in the history.
    /// </summary>
    public bool IsReplayed { get; init; }

    /// <inheritdoc cref="EditAttempts.IsNarrowed"/>
    public bool IsNarrowed { get; init; }

    public long SkippedCount { get; init; }

    public IReadOnlyList<(string Code, string Message)> Warnings { get; init; } = [];

    /// <inheritdoc cref="EditPlan.Resolved"/>
    public (long Revision, long UnixMs) Resolved { get; init; }

    /// <summary>For a part, the cursor of the next one, which is empty after the last.</summary>
    public byte[]? Cursor { get; init; }

    /// <inheritdoc cref="EditPlan.Growth"/>
    public EditGrowth Growth { get; init; }
}

/// <summary>
/// Reverts, copies, moves and deletes keys. It plans a commit from a view of the store, and plans again if the keys
/// change before the commit is applied.
/// </summary>
/// <remarks>
/// A client's retry may plan a different commit, which the state machine would not recognize as a duplicate. So this
/// class detects duplicates itself: the commit's request id is a hash of the caller's request id and the edit, and each
/// attempt looks for a stored result under that id before it plans.
/// </remarks>
internal sealed class EditCalls(IHostedMember member, KvCalls kv, HistoryCalls history)
{
    private const int AttemptsMax = 16;

    // The size limit allows extra space for the command header. EditPlan enforces the exact limit.
    private static readonly CommandBounds Bounds = CommandBounds.Usual with { BytesMax = EditPlan.BytesMax + 4096 };

    /// <summary>Performs an edit, or one part of it, in one revision.</summary>
    /// <param name="edit">The edit.</param>
    /// <param name="isDryRun">Only returns what would change.</param>
    /// <param name="preview">
    /// The token from a dry run, which makes the edit fail if its plan has changed since. It may be empty.
    /// </param>
    /// <param name="options">The caller and the options of the call.</param>
    public async ValueTask<Outcome<EditResult>> RunAsync(
        KeyEdit edit, bool isDryRun, ReadOnlyMemory<byte> preview, CallOptions options)
    {
        if (HistoryFailures.Validate(edit) is { } invalid)
        {
            return invalid;
        }

        if (edit.Cursor is null)
        {
            return await CommitAsync(edit, isDryRun, preview, options);
        }

        if (!isDryRun && preview.IsEmpty)
        {
            return Failure.Invalid("a part needs the preview of its dry run, which says where it ends");
        }

        if (!(await CommitAsync(edit, isDryRun, preview, options)).TryGet(out var part, out var error))
        {
            return error;
        }

        var cursor = EditPart.CursorAfter(
            edit, preview.IsEmpty ? part.Preview : preview, isDryRun ? part.Growth : default);
        if (!isDryRun && cursor is [])
        {
            await new EditPin(kv, edit, part.Resolved.Revision, options).ReleaseAsync();
        }

        return part with { Cursor = cursor };
    }

    /// <summary>Plans an edit like a dry run, but needs only read permission and returns no token.</summary>
    public async ValueTask<Outcome<EditResult>> CompareAsync(KeyEdit.Copy edit, CallOptions options) =>
        HistoryFailures.Validate(edit) ?? await HistoryRead.RunAsync<EditResult>(
            kv.Reads, Privilege.Read(edit.Reads), options with { Level = ReadLevel.Default }, context =>
            {
                var plan = CreatePlan(context.View, edit, preview: default, attempts: null);
                return plan.Fault is { } fault
                    ? HistoryFailures.Of(fault, context.View.Revision)
                    : new PendingCopy<EditResult>(
                        ResponseBytesOf(plan), () => ResultOf(context.View, edit, plan) with { Preview = [] });
            });

    /// <summary>Returns the keys that a plan would skip, for a client that writes the others itself.</summary>
    public async ValueTask<Outcome<EditResult>> ClassifyAsync(
        IReadOnlyList<PlannedKey> keys, bool includesLeased, CallOptions options) =>
        HistoryFailures.Validate(keys) ?? await HistoryRead.RunAsync<EditResult>(
            kv.Reads, Privilege.Read([.. keys.Select(static one => new KeySpan(one.Key))]), options, context =>
            {
                var skipped = KeyClassifier.FindSkipped(keys, includesLeased, context.View);
                return new PendingCopy<EditResult>(
                    HistoryCalls.Copies * skipped.Sum(static skip => skip.Bytes),
                    () => new(context.View.Revision, Revision: 0, [], skipped, []) { SkippedCount = skipped.Count });
            });

    private async ValueTask<Outcome<EditResult>> CommitAsync(
        KeyEdit edit, bool isDryRun, ReadOnlyMemory<byte> preview, CallOptions options)
    {
        options = options with { Level = ReadLevel.Default, Bounds = Bounds };
        var needed = Privilege.Run(new CommitCommand { Reads = edit.Reads, Removes = edit.Writes });
        var attempts = new EditAttempts();
        for (var attempt = 1; ; attempt++)
        {
            var planned = await HistoryRead.RunAsync(
                kv.Reads, needed, options, context => Plan(context, edit, isDryRun, preview, attempts));
            if (!planned.TryGet(out var plan, out var planFailure))
            {
                return planFailure;
            }

            // A dry run, a replayed edit and an edit that changes nothing have nothing to write.
            if (plan.Commit is null)
            {
                return plan.Result;
            }

            if (await new EditPin(kv, edit, plan.Result.Resolved.Revision, options).RenewAsync() is { } unpinned)
            {
                return unpinned;
            }

            var written = await kv.WriteAsync(plan.Commit, options with { RequestId = plan.Id });
            if (written.TryGet(out var done, out var error))
            {
                return plan.Result with
                {
                    At = done.Revision,
                    Revision = done.Revision.Value,
                    IsReplayed = done.IsReplayed,
                };
            }

            // A concurrent retry of this edit was applied first, under the same request id. The next iteration finds
            // its stored result, so it runs even after the last attempt.
            if (error.Result?.Error == ApplyError.RequestIdReused && attempt <= AttemptsMax)
            {
                continue;
            }

            // If the next plan is the same, the conflict was irrelevant, and EditAttempts narrows what the commit
            // checks.
            attempts.Conflict = error.Result?.Conflict;
            // A new plan can succeed if a lease ended, a key changed or history was compacted since this one.
            var isPlanOutdated = error.Code == FailureCode.LeaseNotFound
                || error.Result?.Error is ApplyError.Conflict or ApplyError.BaseCompacted;
            if (!isPlanOutdated)
            {
                return error;
            }

            if (attempt >= AttemptsMax || options.Deadline.IsOver)
            {
                return HistoryFailures.KeepsChanging;
            }
        }
    }

    private static long ResponseBytesOf(EditPlan plan) =>
        HistoryCalls.Copies * (plan.Changes.Bytes + plan.SkippedBytes);

    private static EditResult ResultOf(ReadView view, KeyEdit edit, EditPlan plan)
    {
        var changes = plan.Changes.Copy();
        var keys = changes.ToLookup(static change => change.After is not null, static change => change.Key);
        return new(view.Revision, Revision: 0, changes, plan.Skipped, plan.Preview)
        {
            SkippedCount = plan.SkippedCount,
            Warnings =
            [
                .. FolderPrefix.Check(edit, puts: keys[true], deletes: keys[false], folder => HasKeys(view, folder))
                    .Select(static message => (FolderPrefix.WarningCode, message)),
                .. plan.Warnings.Select(HistoryFailures.Describe),
            ],
            Resolved = (plan.Resolved, plan.ResolvedMs),
            Growth = plan.Growth,
        };
    }

    private static bool HasKeys(ReadView view, ReadOnlyMemory<byte> prefix)
    {
        var first = new RangeQuery(prefix, KeyRange.PrefixEnd(prefix.Span)) { Limit = 1 };
        return view.Range(first with { KeysOnly = true, NoCount = true }).Kvs.Count > 0;
    }

    private EditPlan CreatePlan(ReadView view, KeyEdit edit, ReadOnlyMemory<byte> preview, EditAttempts? attempts) =>
        EditPlan.Create(view, edit, history.NowMs, preview, attempts, key => OrleansKeys.IsMembership(key, view));

    // Plans one attempt, or returns the stored result if this request was already applied. The values are not copied
    // yet: HistoryRead first reserves the memory that the PendingCopy asks for, and then runs it.
    private Outcome<PendingCopy<Planned>> Plan(
        ReadContext context, KeyEdit edit, bool isDryRun, ReadOnlyMemory<byte> preview, EditAttempts attempts)
    {
        var view = context.View;
        var options = context.Options;
        byte[] id = [];
        if (!isDryRun && !options.RequestId.IsEmpty)
        {
            var stored = FindStoredResult(view, edit, options, out id);
            if (stored is { } earlier)
            {
                return Failures.Of(earlier) is { } failure ? failure : Replay(view, earlier.Revision.Value);
            }
        }

        var plan = CreatePlan(view, edit, preview, attempts);
        if (plan.Fault is { } fault)
        {
            return fault.Error == HistoryError.TooLarge
                ? HistoryFailures.TooLarge(edit, plan.Resolved)
                : HistoryFailures.Of(fault, view.Revision);
        }

        // Authorize again after planning, because only the plan shows which leases the edit uses and which keys an undo
        // affects.
        var isCallerRestricted = view.Scope is not null;
        if (isCallerRestricted && plan.ToCommit(withValues: false) is { } outline
            && Authorizer.Check(options.Caller, Privilege.Run(outline), view) is { } denial)
        {
            return denial;
        }

        if (plan is { NeedsSpace: true, Growth: { Bytes: > 0 } growth }
            && EditPin.NeededBy(edit, plan.Resolved) is { } needed
            && EditSpace.Check(member.Status, growth, needed) is { } shortage)
        {
            return shortage;
        }

        // Estimate the memory needed. The commit counts twice, because it exists both as objects and as bytes.
        return new PendingCopy<Planned>(
            ResponseBytesOf(plan) + (isDryRun ? 0 : 2 * plan.Bytes),
            () => new(
                ResultOf(view, edit, plan) with { IsNarrowed = attempts.IsNarrowed },
                isDryRun ? null : plan.ToCommit(), id));
    }

    // Returns the stored result of an earlier attempt at this edit. If there is none, returns null and sets id to an
    // unused request id. An attempt that failed with LeaseNotFound wrote nothing, but its id cannot be used again. The
    // next attempt's id is the hash of that id, so the search follows this chain of hashes.
    private static ApplyResult? FindStoredResult(ReadView view, KeyEdit edit, CallOptions options, out byte[] id)
    {
        id = [.. SHA256.HashData(edit.Identify()), .. options.RequestId.Span];
        ApplyResult? earlier;
        do
        {
            id = SHA256.HashData(id);
            earlier = UserIds.FindResult(view, options.Caller.User, RequestIds.HeadOf(id));
        }
        while (earlier?.Error == ApplyError.LeaseNotFound);

        return earlier;
    }

    private static PendingCopy<Planned> Replay(ReadView view, long revision)
    {
        var history = view.History;

        // Rebuild the result from the revision's changes, for the keys whose history still reaches back before it.
        var kept = ChangeSource.Of(view, revision).Select(VersionPair.Of)
            .Where(pair => history.FloorOf(pair.Key, []) < revision && (pair.Before ?? pair.After) is not null);
        var changes = VersionSelection.OfEdit([.. kept.Take(EditPlan.KeysMax)]);
        return new(
            HistoryCalls.Copies * changes.Bytes,
            () => new(new(new(revision), revision, changes.Copy(), [], []) { IsReplayed = true }, Commit: null, []));
    }

    private sealed record Planned(EditResult Result, CommitCommand? Commit, byte[] Id);
}
