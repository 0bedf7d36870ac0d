namespace Quorate.Server.Services;

/// <summary>
/// Finds the keys with the most load in fixed memory, by the Space-Saving algorithm of Metwally, Agrawal and El Abbadi.
/// Keys are hashed into sets of eight slots, and the algorithm runs per set, so an update takes constant time. A key
/// that causes more than an eighth of its set's load always has a slot. A key's reported load covers only the time
/// since it got its slot, so it is never an overestimate. Not thread-safe.
/// </summary>
internal sealed class HeavyHitters<TKey>
    where TKey : IEquatable<TKey>
{
    public const int Capacity = 256;

    private const int SetSize = 8;

    private readonly int[] _hashes = new int[Capacity];
    private readonly long[] _weights = new long[Capacity];
    private readonly (TKey Key, Cost Load)[] _entries = new (TKey, Cost)[Capacity];
    private int _latest;

    public IEnumerable<(TKey Key, Cost Load)> Entries => _entries.Where((_, at) => _weights[at] > 0);

    public void Add(in TKey key, in Cost load)
    {
        // Requests that arrive together usually have the same key.
        var at = _latest = Holds(_latest, key) ? _latest : FindOrEvict(key);
        _weights[at] += load.Weight;
        _entries[at].Load += load;
    }

    public void Clear() => Array.Clear(_weights);

    private bool Holds(int at, in TKey key) => _weights[at] > 0 && _entries[at].Key.Equals(key);

    private int FindOrEvict(in TKey key)
    {
        var hash = HashCode.Combine(key.GetHashCode());

        // The hash selects a set of SetSize adjacent slots. A key is stored only in its own set.
        var first = hash & (Capacity - SetSize);
        var hashes = _hashes.AsSpan(first, SetSize);
        var weights = _weights.AsSpan(first, SetSize);
        var lightest = first;
        var least = long.MaxValue;
        for (var i = 0; i < SetSize; i++)
        {
            if (hashes[i] == hash && Holds(first + i, key))
            {
                return first + i;
            }

            if (weights[i] < least)
            {
                lightest = first + i;
                least = weights[i];
            }
        }

        // The new key inherits the evicted key's weight. Otherwise it would be the lightest, and the next new key would
        // evict it.
        ref var entry = ref _entries[lightest];
        _hashes[lightest] = hash;
        entry.Key = key;
        entry.Load = default;
        return lightest;
    }
}
