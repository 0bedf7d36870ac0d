using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>Identifies a version of a key by its revision and its position within that revision.</summary>
internal readonly record struct VersionId(long Revision, uint Sub)
{
    public static VersionId Of(in KvRow row) => new(row.ModRevision, row.SubRevision);

    public static VersionId Of(in KeyVersion version) => new(version.Kv.ModRevision.Value, version.SubRevision);

    public bool IsBefore(VersionId other) => (Revision, Sub).CompareTo((other.Revision, other.Sub)) < 0;
}

/// <summary>A version whose value is damaged.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Revision">Its revision.</param>
/// <param name="SupersededAt">The revision of the key's next version; null if this is the current one.</param>
internal sealed record LostVersion(ReadOnlyMemory<byte> Key, long Revision, long? SupersededAt);

/// <summary>A key whose current value is not known.</summary>
/// <param name="Key">The key.</param>
/// <param name="Revision">The revision of its last readable value; null if it has none.</param>
internal sealed record UncertainKey(ReadOnlyMemory<byte> Key, long? Revision);

/// <summary>
/// Records what could not be recovered while salvaging a damaged store, and works out which keys are affected.
/// </summary>
internal sealed class SalvageLosses
{
    private readonly HashSet<VersionId> _damaged = [];
    private readonly List<(VersionId After, VersionId Before)> _doubtedVersions = [];
    private readonly SortedDictionary<ReadOnlyMemory<byte>, long> _doubtedKeys = new(KeyRange.Order);

    /// <summary>Describes each range of missing changes. Revision numbers after a gap may be wrong.</summary>
    public List<string> Gaps { get; } = [];

    /// <summary>The versions with a damaged value. Filled in by Resolve.</summary>
    public List<LostVersion> Lost { get; } = [];

    /// <summary>
    /// The keys whose current value is unknown, because a lost change may have written them. Filled in by Resolve.
    /// </summary>
    public List<UncertainKey> Uncertain { get; } = [];

    /// <summary>Whether the current value of every key is known. Only history may be lost then.</summary>
    public bool HasAllCurrentValues =>
        Gaps.Count + Uncertain.Count == 0 && Lost.TrueForAll(static lost => lost.SupersededAt is not null);

    public bool IsEmpty => Gaps.Count + Uncertain.Count + Lost.Count == 0;

    /// <summary>The revisions whose salvaged changes may differ from those that their authors made.</summary>
    public HashSet<long> AlteredRevisions { get; } = [];

    public void AddDamaged(VersionId version)
    {
        _damaged.Add(version);
        AlteredRevisions.Add(version.Revision);
    }

    public bool IsDamaged(VersionId version) => _damaged.Contains(version);

    /// <summary>
    /// Marks the key versions between <c>after</c> and <c>before</c>, both excluded, as possibly outdated or wrong.
    /// </summary>
    public void MarkUncertain(VersionId after, VersionId before) => _doubtedVersions.Add((after, before));

    /// <summary>Marks a key's value as uncertain, unless the key is written again after the given revision.</summary>
    public void MarkUncertain(ReadOnlyMemory<byte> key, long revision) => _doubtedKeys[key] = revision;

    /// <summary>Fills <see cref="Lost"/> and <see cref="Uncertain"/> from the final state.</summary>
    public void Resolve(ReadView view)
    {
        // The keys whose latest version so far is damaged or in doubt. A later version of the key clears the suspicion.
        var suspects = new SortedDictionary<ReadOnlyMemory<byte>, VersionId>(KeyRange.Order);
        foreach (var (version, _) in view.ReadVersions(static (_, _) => false, VersionSet.All))
        {
            var key = version.Kv.Key;
            var id = VersionId.Of(version);
            if (suspects.Remove(key, out var earlier) && IsDamaged(earlier))
            {
                Lost.Add(new LostVersion(key, earlier.Revision, id.Revision));
            }

            if (_doubtedKeys.TryGetValue(key, out var doubtedAt) && doubtedAt < id.Revision)
            {
                _doubtedKeys.Remove(key);
            }

            if (version.IsDelete)
            {
                continue;
            }

            var isSuspect = IsDamaged(id) || _doubtedKeys.ContainsKey(key)
                || _doubtedVersions.Exists(range => range.After.IsBefore(id) && id.IsBefore(range.Before));
            if (isSuspect)
            {
                suspects[key] = id;
            }
        }

        Lost.AddRange(suspects.Where(suspect => IsDamaged(suspect.Value))
            .Select(static suspect => new LostVersion(suspect.Key, suspect.Value.Revision, SupersededAt: null)));
        Uncertain.AddRange(suspects.Where(suspect => !IsDamaged(suspect.Value))
            .Select(static suspect => new UncertainKey(suspect.Key, suspect.Value.Revision)));
        Uncertain.AddRange(_doubtedKeys.Keys.Where(key => !suspects.ContainsKey(key))
            .Select(static key => new UncertainKey(key, Revision: null)));
    }
}
