using System.Collections.Immutable;

namespace Quorate.Mvcc;

/// <summary>
/// Maps each lease to the keys attached to it. Applying entries updates this index, and each read view sees an
/// immutable copy. The index is not stored in snapshots, but rebuilt from the keys.
/// </summary>
internal sealed class LeaseKeys
{
    private static readonly Comparer<Entry> Order =
        Comparer<Entry>.Create(static (one, other) => one.Lease == other.Lease
            ? one.Key.AsSpan().SequenceCompareTo(other.Key)
            : one.Lease.CompareTo(other.Lease));

    // A sorted list, because an immutable set cannot read or remove a range without a lookup for each entry.
    private readonly ImmutableList<Entry>.Builder _entries = ImmutableList.CreateBuilder<Entry>();

    /// <summary>The index as it is now. Shares all unchanged nodes with earlier versions.</summary>
    public Version Freeze() => new(_entries.ToImmutable());

    /// <summary>Moves a key from one lease to another; 0 is no lease.</summary>
    public void Move(ReadOnlySpan<byte> key, long from, long to)
    {
        if (from == to)
        {
            return;
        }

        var copy = key.ToArray();
        if (from != 0 && _entries.BinarySearch(new Entry(from, copy), Order) is >= 0 and var at)
        {
            _entries.RemoveAt(at);
        }

        if (to != 0 && _entries.BinarySearch(new Entry(to, copy), Order) is < 0 and var missing)
        {
            _entries.Insert(~missing, new Entry(to, copy));
        }
    }

    /// <summary>Removes all keys of a lease, and returns them in order. The caller must then delete them.</summary>
    public Entry[] Detach(long lease)
    {
        var before = Freeze();
        var detached = before.Of(lease);
        _entries.RemoveRange(before.CountBefore(lease, []), detached.Length);
        return detached;
    }

    /// <summary>One immutable version of the index.</summary>
    public readonly struct Version(ImmutableList<Entry> entries)
    {
        /// <summary>All leased keys, by lease and then by key.</summary>
        public IReadOnlyCollection<Entry> All => entries;

        /// <summary>The keys of a lease, in order. The arrays belong to the index and must not be changed.</summary>
        public Entry[] Of(long lease)
        {
            var found = new Entry[CountOf(lease)];
            entries.CopyTo(CountBefore(lease, []), found, arrayIndex: 0, found.Length);
            return found;
        }

        /// <summary>The first key of a lease that is not below <paramref name="from"/>, or null.</summary>
        public byte[]? FindFirst(long lease, byte[] from)
        {
            var at = CountBefore(lease, from);
            if (at >= entries.Count)
            {
                return null;
            }

            var entry = entries[at];
            return entry.Lease == lease ? entry.Key : null;
        }

        /// <summary>How many keys a lease has.</summary>
        public int CountOf(long lease) =>
            (lease == long.MaxValue ? entries.Count : CountBefore(lease + 1, [])) - CountBefore(lease, []);

        /// <summary>How many entries sort before this one.</summary>
        public int CountBefore(long lease, byte[] key)
        {
            var found = entries.BinarySearch(new Entry(lease, key), Order);
            return found < 0 ? ~found : found;
        }
    }

    /// <summary>A key and the lease that it is attached to.</summary>
    public readonly record struct Entry(long Lease, byte[] Key);
}
