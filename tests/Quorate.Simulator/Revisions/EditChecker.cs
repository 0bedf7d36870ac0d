using Quorate.Mvcc;
using Quorate.Server;
using Quorate.Server.Services;
using static Quorate.Simulator.OperationBook;
using static Quorate.Simulator.RevisionChecker;

namespace Quorate.Simulator;

/// <summary>
/// Checks the result of an edit: a revert, copy or move of keys. The expected result is computed from the keys just
/// before the edit was applied, even if the server prepared the edit at an older revision.
/// </summary>
internal static class EditChecker
{
    public static void Check(RevisionState state, KeyEdit edit, EditResult result, bool isDryRun)
    {
        var isWritten = result.Revision > 0;
        var before = state[isWritten ? result.Revision - 1 : result.At.Value];
        var (keys, what) = (before.Keys, $"the {edit.Label} at revision {result.At}");
        Require(!result.Skipped.Any(kv => state.Leases.Contains(kv.Lease)), $"{what} skips a key with a live lease");
        foreach (var (key, content) in ComputeTargets(state, before, edit, what))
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
            RequireSame(expected, Diff(RevisionState.AllKeys, before, state[result.Revision]), what);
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
    public static void CheckRejection(RevisionState state, KeyEdit edit, Failure error, long sentAt)
    {
        var (keys, now) = (KeysOf(edit).ToList(), state.Current);
        var floor = edit.Reads is [{ RangeEnd.IsEmpty: true }] ? state.Floors[keys[0]].Max : state.CompactRevision;
        var isExplained = (edit, error.Code) switch
        {
            (KeyEdit.Revert revert, FailureCode.Compacted) => revert.To.Revision < floor,
            (KeyEdit.Undo undo, FailureCode.Compacted) => undo.Revision <= floor,
            _ when sentAt < state.Revision => true,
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

    private static IEnumerable<(string Key, Content? Content)> ComputeTargets(
        RevisionState state, ModelRevision before, KeyEdit edit, string what)
    {
        foreach (var key in KeysOf(edit))
        {
            switch (edit)
            {
                case KeyEdit.Revert revert:
                    yield return (key, state[revert.To.Revision!.Value][key]);
                    break;
                case KeyEdit.Undo undo when state[undo.Revision].Changed.Contains(key):
                    Require(before[key] == state[undo.Revision][key], $"{what} discards a later change of {key}");
                    yield return (key, state[undo.Revision - 1][key]);
                    break;
                case KeyEdit.Copy copy when before[key] is { } content:
                    var destination = DestinationOf(copy, key);
                    Require(copy.Overwrites || before[destination] is null, $"{what} overwrites {destination}");
                    yield return (destination, content);
                    yield return (key, copy.IsMove ? null : content);
                    break;
            }
        }
    }
}
