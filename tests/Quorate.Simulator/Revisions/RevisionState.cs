using System.Collections.Immutable;
using Quorate.Mvcc;

namespace Quorate.Simulator;

/// <summary>A key's value and lease.</summary>
internal sealed record Content(string Value, long Lease)
{
    public static Content? Of(KeyValue? stored) =>
        stored is { } kv ? new Content(OperationBook.Text(kv.Value), kv.Lease) : null;
}

/// <summary>The model's state at one revision: all keys and leases, and the keys that this revision changed.</summary>
internal sealed record ModelRevision(
    ImmutableDictionary<string, Content> Keys, string[] Changed, RevisionStamp Stamp, ImmutableHashSet<long> Leases)
{
    /// <summary>The revision that a commit was planned at.</summary>
    public long Base { get; init; }

    public Content? this[string key] => Keys.GetValueOrDefault(key);

    public PrefixUsage UsageOf(string prefix)
    {
        var live = RevisionState.Under(prefix).Where(Keys.ContainsKey).ToList();
        return new PrefixUsage(live.Sum(key => key.Length + Keys[key].Value.Length), live.Count);
    }
}

/// <summary>
/// <c>Min</c> and <c>Max</c> bound the revision up to which a key's history is compacted (its floor). <c>PurgedAt</c>
/// is the revision at which that history was last purged.
/// </summary>
internal readonly record struct FloorBounds(long Min, long Max, long PurgedAt);

/// <summary>
/// The state of <see cref="RevisionModel"/> at one log index. It keeps all revisions, even compacted ones.
/// </summary>
internal sealed record RevisionState
{
    /// <summary>The key prefixes that clients use, including two that are nested under <c>a/</c>.</summary>
    public static readonly string[] Prefixes = ["a/", "a/x/", "a/y/", "b/", "c/"];

    /// <summary>The keys that clients use, in order.</summary>
    public static readonly string[] AllKeys =
        [.. from prefix in Prefixes[1..] from name in "123" select prefix + name];

    private static readonly ModelRevision Empty = new([], [], default, []);

    /// <summary>
    /// The state at each revision, indexed by revision. An empty store is at revision 1, so index 0 is a placeholder.
    /// </summary>
    public ImmutableList<ModelRevision> Revisions { get; init; } = [Empty, Empty];

    public ImmutableDictionary<string, PrefixPolicy> Policies { get; init; } = [];

    public ImmutableDictionary<string, FloorBounds> Floors { get; init; } =
        AllKeys.ToImmutableDictionary(static key => key, static _ => new FloorBounds(-1, -1, 0));

    public ImmutableHashSet<long> Leases { get; init; } = [];

    public long CompactRevision { get; init; } = -1;

    /// <summary>The revision below which etcd's API and transactions cannot read each key.</summary>
    public ImmutableDictionary<string, long> ReadFloors { get; init; } =
        AllKeys.ToImmutableDictionary(static key => key, static _ => -1L);

    public uint FeatureLevel { get; init; }

    public long Revision => Revisions.Count - 1;

    public ModelRevision Current => Revisions[^1];

    public ModelRevision this[long revision] => Revisions[(int)revision];

    public static IEnumerable<string> Under(string prefix) =>
        AllKeys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal));

    public static IEnumerable<string> In(KeySpan span) => AllKeys.Where(key => span.Contains(OperationBook.Bytes(key)));

    /// <summary>Picks a random span: one key, one prefix or all keys.</summary>
    public static KeySpan DrawSpan(SimRandom random) => (random.Below(8), random.Pick(Prefixes)) switch
    {
        (0, _) => new KeySpan(OperationBook.Bytes("a"), OperationBook.Bytes("d")),
        (1 or 2 or 3, _) => new KeySpan(OperationBook.Bytes(random.Pick(AllKeys))),
        (_, var prefix) => new KeySpan(OperationBook.Bytes(prefix), ServiceRead.EndOf(prefix)),
    };

    /// <summary>The oldest revision at which a span can be read. Below level 9, any purge limits all keys.</summary>
    public long ReadFloorOf(KeySpan span) => FeatureLevel < 9 ? CompactRevision : In(span).Max(key => ReadFloors[key]);

    /// <summary>Raises the read floor of some keys, and with it the compact revision.</summary>
    public RevisionState WithReadFloor(IEnumerable<string> keys, long floor) => this with
    {
        CompactRevision = Math.Max(CompactRevision, floor),
        ReadFloors = ReadFloors.SetItems(keys.ToDictionary(key => key, key => Math.Max(ReadFloors[key], floor))),
    };

    /// <summary>Picks a random revision, usually a recent one.</summary>
    public long DrawRevision(SimRandom random) => Math.Max(1, Revision - random.Exponential(random.Pick([2, 10, 60])));

    /// <summary>The last revision at or before <c>upTo</c> that changed the key, or -1.</summary>
    public long LastChange(string key, long upTo) =>
        upTo < 0 ? -1 : Revisions.FindLastIndex((int)upTo, revision => revision.Changed.Contains(key));

    /// <summary>The last revision with a known timestamp at or before <c>unixMs</c>, or -1.</summary>
    public long LastAt(long unixMs) => Revisions.FindLastIndex(one => one.Stamp.IsKnown && one.Stamp.UnixMs <= unixMs);
}
