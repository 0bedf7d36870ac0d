using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Mirroring;

/// <summary>
/// Checks that the source continues the history that a standby has mirrored. It writes nothing. Each method returns why
/// the source must not be followed, or null.
/// </summary>
/// <remarks>
/// A source that was wiped or restored can keep its cluster id, and soon passes its old revision. But its keys at that
/// revision then differ from the standby's. Leased keys prove nothing, because they expire in the standby too.
/// </remarks>
internal sealed class SourceCheck(MirrorPair pair, StandbyPosition position)
{
    private const string Replaced = "the source was replaced or restored";

    // A larger jump suggests --bump-revision, for which etcd recommends ten times as much.
    private const long GapRevisionsMax = 100_000_000;

    // Keys that only the standby has, which is right if the source deleted them during the comparison.
    private readonly List<Bytes> _extraKeys = [];
    private long _copies, _deletes;
    private bool _hasUnknownKey;

    /// <summary>Whether the standby equals the source at the revision after which the backlog starts.</summary>
    public bool IsEqual { get; private set; } = true;

    /// <summary>How many keys of the source were compared.</summary>
    public long Keys { get; private set; }

    /// <summary>The position, updated with the newest of those keys.</summary>
    public StandbyPosition Updated { get => field ?? position; private set; }

    /// <summary>The last revision of the source that the standby is known to have been equal to.</summary>
    public long Verified => position.Verified > 0 ? position.Verified : position.Revision;

    /// <summary>Checks the cluster id, the revision and the newest key.</summary>
    public async Task<string?> CheckIdentityAsync(CancellationToken stop)
    {
        var source = await pair.Source.ReadHeaderAsync(stop);
        var seen = Math.Max(position.Revision, position.Newest?.Revision ?? 0);
        return source.ClusterId != position.SourceCluster ? $"{Replaced}: it has another cluster id"
            : source.Revision < seen ? $"{Replaced}: it went back from revision {seen} to {source.Revision}"
            : position.Newest is { } newest && await HasCreatedAsync(newest, newest.Revision, stop) == false
                ? $"{Replaced}: its revision {newest.Revision} is not the one that was mirrored"
            : null;
    }

    /// <summary>Compares all keys at the start of a backlog, and at a later revision once that is compacted.</summary>
    /// <param name="backlog">Starts after <see cref="Verified"/> if the source still has that revision.</param>
    /// <param name="onPage">Runs after each page.</param>
    /// <param name="stop">Cancels the comparison.</param>
    public async Task<string?> CompareAsync(ChangeBacklog backlog, Func<Task> onPage, CancellationToken stop)
    {
        Bytes? after = null;
        var revision = backlog.StartsAfter;
        while (true)
        {
            var page = await pair.TryCompareAsync(after, revision, new LeaseId(position.Lease), stop);
            await onPage();
            await backlog.ReadAheadAsync();
            if (page is null)
            {
                // The earlier value of a key that has changed can no longer be compared. Only the position shows
                // that the standby has it.
                IsEqual &= position.Consistent && backlog.StartsAfter == Verified;
                revision = (await pair.Source.ReadHeaderAsync(stop)).Revision;
                continue;
            }

            if (await FindLossAsync(page, isExact: revision == Verified, stop) is { } loss)
            {
                return loss;
            }

            Add(page, revision, backlog.StartsAfter);
            after = page.Next;
            if (after is null)
            {
                IsEqual = IsEqual && await backlog.IncludesAsync(_extraKeys, upTo: revision);
                return await CheckDeletesAsync(revision, stop);
            }
        }
    }

    // A difference needs no repair if it is one of the changes in the backlog.
    private void Add(MirrorPair.Page page, long readAt, long backlogStart)
    {
        Keys += page.Keys;
        Updated = Updated.WithNewest(page.Originals);
        IsEqual &= page.Repairs.TrueForAll(repair => (repair.Source?.ModRevision ?? readAt) > backlogStart);
        if (IsEqual)
        {
            _extraKeys.AddRange(from repair in page.Repairs where repair.Source is null select repair.Key);
        }
    }

    // Looks for a mirrored value that the source should have, but does not. Counts the other differences.
    private async Task<string?> FindLossAsync(MirrorPair.Page page, bool isExact, CancellationToken stop)
    {
        StandbyClaim.RejectOverlap(page);
        _copies += page.Copies.Values.Count(static copy => copy.Lease == LeaseId.None);
        var suspects = new List<(KeyValue Copy, bool IsExtra)>();
        foreach (var repair in page.Repairs)
        {
            var isOld = repair.Source is { } kv ? kv.ModRevision <= Verified : isExact;
            if (!page.Copies.TryGetValue(repair.Key, out var copy))
            {
                _hasUnknownKey |= isOld && !isExact && position.Consistent && !repair.IsLeased;
            }
            else if (copy.Lease == LeaseId.None)
            {
                // A key that was created again has lost its value just like a deleted one.
                var differs = repair.Source?.Value != copy.Value;
                _deletes += differs && (repair.Source?.CreateRevision ?? long.MaxValue) > Verified ? 1 : 0;
                suspects.AddRange(differs && isOld ? [(copy, repair.Source is null)] : []);
            }
        }

        foreach (var (copy, isExtra) in suspects.DistinctBy(static one => (one.Copy.ModRevision, one.IsExtra)))
        {
            var loss = $"it did not have the standby's value of {MirrorPair.Quote(copy.Key)} at revision {Verified}";
            switch (await IsVerifiedAsync(copy, stop))
            {
                case true:
                    return $"{Replaced}: {loss}";
                case null when position.Consistent && !(isExtra && await HasNewestAsync(Verified, stop)):
                    return $"either another client wrote to the standby, or {Replaced}: {loss}";
            }
        }

        return null;
    }

    // Without the history, a deleted key looks like a lost one.
    private async Task<string?> CheckDeletesAsync(long revision, CancellationToken stop)
    {
        var seemsRestored = _hasUnknownKey || revision - Verified > GapRevisionsMax;
        var isPlausible = seemsRestored
            ? _deletes == 0
            : _deletes <= _copies / 2 || 2 * (_copies - _deletes) >= position.ExpectedKeys;
        return isPlausible || await HasNewestAsync(revision, stop)
            ? null
            : $"the source lacks {_deletes} of the standby's {Plural.Of(_copies, "key")}, and has compacted the "
                + "revisions that would show whether they were deleted or lost";
    }

    // A source that created the standby's newest key at the same revision has also had all the older ones.
    private async Task<bool> HasNewestAsync(long revision, CancellationToken stop) => position.Newest is { } newest
        && (await HasCreatedAsync(newest, newest.Revision, stop)
            ?? await HasCreatedAsync(newest, Math.Max(revision, newest.Revision), stop)) == true;

    // Returns null if the source has compacted the revision.
    private async Task<bool?> HasCreatedAsync(StandbyPosition.Creation key, long revision, CancellationToken stop) =>
        await pair.Source.TryGetAsync(
            (Bytes)Convert.FromBase64String(key.Key), new() { Revision = revision, KeysOnly = true }, stop) is { } read
            ? read.First?.CreateRevision == key.Revision
            : null;

    // Whether a copy is from the verified revision, rather than from another client or from an incomplete change. Each
    // transaction of a mirror also writes the position, so the destination's history shows that. Null if it is gone.
    private async Task<bool?> IsVerifiedAsync(KeyValue copy, CancellationToken stop)
    {
        var side = pair.Destination;
        var stored = (await side.TryGetAsync(side.PositionKey, new() { Revision = copy.ModRevision }, stop))?.First;
        return StandbyPosition.Parse(stored) is { Revision: > 0, Promoted: false } then
            ? stored!.ModRevision == copy.ModRevision && (position.Consistent || then.Revision < position.Verified
                || (then.Revision == position.Verified && then.Consistent))
            : null;
    }
}
