using System.Collections.Immutable;

namespace Quorate.Mvcc;

/// <summary>
/// Maps each lease to the keys attached to it. Applying entries updates this index, and each read view sees an
/// immutable copy. The index is not stored in snapshots, but rebuilt from the keys.
/// </summary>
internal sealed class LeaseKeys
{
    private readonly ImmutableSortedSet<Entry>.Builder _entries = ImmutableSortedSet.CreateBuilder(
        Comparer<Entry>.Create(static (one, other) => one.Lease == other.Lease
            ? one.Key.AsSpan().SequenceCompareTo(other.Key)
            : one.Lease.CompareTo(other.Lease)));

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
        if (from != 0)
        {
            _entries.Remove(new Entry(from, copy));
        }

        if (to != 0)
        {
            _entries.Add(new Entry(to, copy));
        }
    }

    /// <summary>One immutable version of the index.</summary>
    public readonly struct Version(ImmutableSortedSet<Entry> entries)
    {
        /// <summary>All leased keys, by lease and then by key.</summary>
        public IReadOnlyCollection<Entry> All => entries;

        /// <summary>The keys of a lease, in order. The arrays belong to the index and must not be changed.</summary>
        public List<byte[]> Of(long lease)
        {
            List<byte[]> keys = [];
            for (var at = CountBefore(lease, []); at < entries.Count && entries[at].Lease == lease; at++)
            {
                keys.Add(entries[at].Key);
            }

            return keys;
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

        private int CountBefore(long lease, byte[] key)
        {
            var found = entries.IndexOf(new Entry(lease, key));
            return found < 0 ? ~found : found;
        }
    }

    /// <summary>A key and the lease that it is attached to.</summary>
    public readonly record struct Entry(long Lease, byte[] Key);
}
