namespace Quorate.Server.Services;

/// <summary>
/// Finds the keys with the most load in fixed memory, by the Space-Saving algorithm of Metwally, Agrawal and El Abbadi.
/// Keys are hashed into sets of eight slots, and the algorithm runs per set, so an update takes constant time. A key
/// that causes more than an eighth of its set's load always has a slot. A key's reported load covers only the time
/// since it got its slot, so it is never an overestimate. Not thread-safe.
/// </summary>
internal sealed class HeavyHitters<TKey>
    where TKey : notnull
{
    public const int Capacity = 256;

    private const int SetSize = 8;

    private readonly int[] _hashes = new int[Capacity];
    private readonly long[] _weights = new long[Capacity];
    private readonly (TKey Key, Cost Load)[] _entries = new (TKey, Cost)[Capacity];

    public IEnumerable<(TKey Key, Cost Load)> Entries => _entries.Where((_, at) => _weights[at] > 0);

    public void Add(TKey key, in Cost load)
    {
        var at = FindOrEvict(key);
        _weights[at] += load.Weight;
        _entries[at].Load += load;
    }

    public void Clear() => Array.Clear(_weights);

    private int FindOrEvict(TKey key)
    {
        var hash = HashCode.Combine(key.GetHashCode());
        var first = hash & (Capacity - SetSize);
        var lightest = first;
        for (var at = first; at < first + SetSize; at++)
        {
            if (_hashes[at] == hash && _weights[at] > 0 && EqualityComparer<TKey>.Default.Equals(_entries[at].Key, key))
            {
                return at;
            }

            lightest = _weights[at] < _weights[lightest] ? at : lightest;
        }

        // The new key inherits the evicted key's weight. Otherwise it would be the lightest, and the next new key would
        // evict it.
        (_hashes[lightest], _entries[lightest]) = (hash, (key, default));
        return lightest;
    }
}
