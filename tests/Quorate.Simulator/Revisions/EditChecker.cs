using Quorate.Mvcc;
using Quorate.Server.Services;
using static Quorate.Simulator.OperationBook;
using static Quorate.Simulator.RevisionChecker;

namespace Quorate.Simulator;

/// <summary>
/// Checks a revert, copy or move against the revision just before its own, however old the view was that planned it.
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
            // Leases can end between revisions, so only a write shows exactly which ones existed.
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

    private static IEnumerable<(string Key, Content? Content)> ComputeTargets(
        RevisionState state, ModelRevision before, KeyEdit edit, string what)
    {
        foreach (var key in edit.Reads is [var named, ..] ? RevisionState.In(named) : RevisionState.AllKeys)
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
                    var destination = Text(copy.Destination) + key[copy.Source.Length..];
                    Require(copy.Overwrites || before[destination] is null, $"{what} overwrites {destination}");
                    yield return (destination, content);
                    yield return (key, copy.IsMove ? null : content);
                    break;
            }
        }
    }
}
