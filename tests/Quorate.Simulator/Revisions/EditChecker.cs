using Quorate.Mvcc;
using Quorate.Server;
using Quorate.Server.Services;
using Shared;
using static Quorate.Simulator.OperationBook;
using static Quorate.Simulator.RevisionChecker;

namespace Quorate.Simulator;

/// <summary>
/// Checks the result of an edit: a revert, copy or move of keys. The expected result is computed from the keys just
/// before the edit was applied. An undo and a narrowed retry (see <see cref="EditAttempts"/>) read only the keys that
/// they write or copy, which must not change. Their result is computed from the keys as planned.
/// </summary>
internal static class EditChecker
{
    public static void Check(RevisionState state, KeyEdit edit, EditResult result, bool isDryRun)
    {
        var isWritten = result.Revision > 0;
        var before = state[!isWritten ? result.At.Value
            : result.IsNarrowed || result.IsReplayed || edit is KeyEdit.Undo ? state[result.Revision].Base
            : result.Revision - 1];
        var (keys, what) = (before.Keys, $"the {edit.Label} at revision {result.At}");
        Require(
            !result.Skipped.Any(skip => skip.Reason == SkipReason.LeaseEnded && state.Leases.Contains(skip.Lease)),
            $"{what} reports that a live lease has ended");
        foreach (var (key, content) in ComputeTargets(state, before, edit, result, what))
        {
            // An edit must skip keys whose lease has ended. If the edit created a revision, look up the leases that the
            // model recorded for that revision. Otherwise trust the result's list of skipped keys: leases can end
            // between revisions, so the model cannot tell which ones existed when the edit ran.
            var hasEnded = content is { Lease: not 0 } && (isWritten
                ? !state[result.Revision].Leases.Contains(content.Lease)
                : result.Skipped.Any(kv => Text(kv.Key) == key));
            keys = hasEnded ? keys : content is null ? keys.Remove(key) : keys.SetItem(key, content);
        }

        var expected = Diff(RevisionState.AllKeys, before, before with { Keys = keys }).ToList();
        Require(isWritten == (!isDryRun && expected.Count > 0), $"{what} has {expected.Count} changes to write");
        if (isWritten)
        {
            var (last, after) = (state[result.Revision - 1], state[result.Revision]);
            RequireSame(expected, Diff(RevisionState.AllKeys, last, after), what);
            Require(
                edit is not KeyEdit.Copy copy || KeysOf(edit)
                    .Where(key => after.Changed.Intersect([key, DestinationOf(copy, key)]).Any())
                    .All(key => after[DestinationOf(copy, key)] == last[key]),
                $"{what} leaves a destination that differs from its source");
        }

        if (!result.IsReplayed)
        {
            RequireSame(expected, result.Changes.Select(Describe), $"the response to {what}");
        }
    }

    /// <summary>
    /// Checks that the error for a revert, copy or move is justified by the model's state. If the store's revision has
    /// advanced since the request was sent, any error is accepted except an unjustified <c>Compacted</c>.
    /// </summary>
    public static void CheckRejection(RevisionState state, KeyEdit edit, Failure error, RevisionState sent)
    {
        var (keys, now) = (KeysOf(edit).ToList(), state.Current);
        var floor = edit.Reads is [{ RangeEnd.IsEmpty: true }] ? state.Floors[keys[0]].Max : state.CompactRevision;
        var isExplained = (edit, error.Code) switch
        {
            (KeyEdit.Revert revert, FailureCode.Compacted) => revert.To.Revision < floor,
            (KeyEdit.Undo undo, FailureCode.Compacted) => undo.Revision <= floor,
            _ when sent.Revision < state.Revision => true,

            // A purge creates no revision, but changes what a previewed revert or undo can restore.
            (KeyEdit.Revert or KeyEdit.Undo, FailureCode.Conflict)
                when keys.Exists(key => state.Floors[key].PurgedAt > sent.Floors[key].PurgedAt) => true,
            (KeyEdit.Copy, FailureCode.NotFound) => keys.TrueForAll(key => now[key] is null),
            (KeyEdit.Copy copy, FailureCode.Conflict) => !copy.Overwrites
                && keys.Exists(key => now[key] is not null && now[DestinationOf(copy, key)] is not null),
            (_, FailureCode.Conflict) when !now.Leases.IsSubsetOf(state.Leases) => true,
            (KeyEdit.Undo undo, FailureCode.Conflict) =>
                keys.Intersect(state[undo.Revision].Changed).Any(key => now[key] != state[undo.Revision][key]),
            (_, var code) => code is not (FailureCode.Conflict or FailureCode.NotFound or FailureCode.Internal),
        };
        Require(isExplained, $"{edit} fails at revision {state.Revision} without a cause: {error.Message}");
    }

    private static IEnumerable<string> KeysOf(KeyEdit edit) =>
        edit.Reads is [var named, ..] ? RevisionState.In(named) : RevisionState.AllKeys;

    private static string DestinationOf(KeyEdit.Copy copy, string key) =>
        Text(copy.Destination) + key[copy.Source.Length..];

    // The clients only exclude keys, so all listed spans are exclusions.
    private static bool IsExcluded(KeyEdit edit, string key) => edit.Rules.Listed.Any(one => one.Contains(Bytes(key)));

    private static bool IsProtected(KeyEdit edit, params Content?[] versions) =>
        edit is { Rules.IncludesLeased: false, Reads: not [{ RangeEnd.IsEmpty: true }, ..] }
        && versions.Any(static version => version is { Lease: not 0 });

    // Whether the edit has left a key alone, and reported that, because its version at the target may be gone.
    private static bool IsPurged(RevisionState state, EditResult result, string key, long target) =>
        state.Floors[key].Max > target && (result.IsReplayed
            ? !state[result.Revision].Changed.Contains(key)
            : result.Skipped.Any(static skip => skip.Reason == SkipReason.Purged)
                && !result.Changes.Any(change => Text(change.Key) == key));

    private static IEnumerable<(string Key, Content? Content)> ComputeTargets(
        RevisionState state, ModelRevision before, KeyEdit edit, EditResult result, string what)
    {
        foreach (var key in KeysOf(edit).Where(key => !IsExcluded(edit, key) && !IsProtected(edit, before[key])))
        {
            switch (edit)
            {
                case KeyEdit.Revert { To.Revision: { } target }
                    when !IsProtected(edit, state[target][key]) && !IsPurged(state, result, key, target):
                    yield return (key, state[target][key]);
                    break;
                case KeyEdit.Undo { Revision: var undone } when state[undone].Changed.Contains(key)
                    && !IsProtected(edit, state[undone][key], state[undone - 1][key])
                    && !IsPurged(state, result, key, undone - 1):
                    Require(before[key] == state[undone][key], $"{what} discards a later change of {key}");
                    yield return (key, state[undone - 1][key]);
                    break;
                case KeyEdit.Delete:
                    yield return (key, null);
                    break;
                case KeyEdit.Copy copy when (copy.Prunes || before[key] is not null)
                    && DestinationOf(copy, key) is var destination
                    && !IsExcluded(edit, destination) && !IsProtected(edit, before[destination]):
                    Require(copy.Overwrites || before[destination] is null, $"{what} overwrites {destination}");
                    yield return (destination, before[key]);
                    yield return (key, copy.IsMove ? null : before[key]);
                    break;
            }
        }
    }
}
