using Quorate.Mvcc;

namespace Quorate.Server;

/// <summary>Finds the keys that exist at the end of a history, and their leases. It keeps no object per key.</summary>
internal sealed class LiveKeys : IEqualityComparer<ReadOnlyMemory<byte>>
{
    private const int BlockBytes = 1 << 20;

    private readonly Dictionary<ReadOnlyMemory<byte>, long> _leases;
    private Memory<byte> _free;

    public LiveKeys() => _leases = new(this);

    public int Count => _leases.Count;

    /// <summary>The lease of each key; 0 for none.</summary>
    public IEnumerable<long> Leases => _leases.Values;

    /// <param name="history">The versions, oldest first.</param>
    public static LiveKeys Of(IEnumerable<KeyVersion> history)
    {
        var keys = new LiveKeys();
        foreach (var version in history)
        {
            keys.Add(version);
        }

        return keys;
    }

    /// <summary>Applies the next version. A bump marker has no key, and is ignored.</summary>
    public void Add(in KeyVersion version)
    {
        var key = version.Kv.Key;
        if (version.IsDelete || key.IsEmpty)
        {
            _leases.Remove(key);
            return;
        }

        // The copy stays only if the key is new.
        _free = _free.Length >= key.Length ? _free : new byte[Math.Max(BlockBytes, key.Length)];
        key.CopyTo(_free);
        var count = Count;
        _leases[_free[..key.Length]] = version.Kv.Lease;
        _free = Count > count ? _free[key.Length..] : _free;
    }

    public bool Equals(ReadOnlyMemory<byte> x, ReadOnlyMemory<byte> y) => x.Span.SequenceEqual(y.Span);

    public int GetHashCode(ReadOnlyMemory<byte> obj)
    {
        var hash = new HashCode();
        hash.AddBytes(obj.Span);
        return hash.ToHashCode();
    }
}
