using System.Runtime.CompilerServices;
using System.Text;
using Quorate.Mvcc;

namespace Quorate.Server;

/// <summary>
/// Collects a request's key prefix, rate limit delay and body size while it is served. They are added to the statistics
/// when the request ends.
/// </summary>
internal record struct RequestUsage
{
    /// <summary>The prefix of the first key that the request has read or written; empty if there is none.</summary>
    public KeyPrefix Prefix { get; private set; }

    /// <summary>How long a rate limit has delayed the request. This does not count as server latency.</summary>
    public TimeSpan Delay { get; set; }

    /// <summary>The bytes of the HTTP bodies that have been read and written.</summary>
    public long BodyBytes { get; set; }

    public void OnKeys(in KeySpan keys)
    {
        if (Prefix.IsEmpty)
        {
            Prefix = KeyPrefix.Of(keys.Key.Span is [] or [0] && !keys.RangeEnd.IsEmpty ? "*"u8 : keys.Key.Span);
        }
    }
}

/// <summary>
/// A key's first one or two path segments, each ending in '/' or ':'. A key without a separator is its own prefix. The
/// bytes are copied into the struct, because request buffers are reused.
/// </summary>
internal readonly struct KeyPrefix : IEquatable<KeyPrefix>
{
    private const int BytesMax = 63;

    private readonly Buffer _bytes;
    private readonly byte _length;

    private KeyPrefix(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(_bytes);
        _length = (byte)bytes.Length;
    }

    public bool IsEmpty => _length == 0;

    /// <summary>The first path segment if the prefix has two; otherwise empty.</summary>
    public KeyPrefix Parent =>
        FolderLength(_bytes[.._length]) is var first && first < _length ? new(_bytes[..first]) : default;

    public static KeyPrefix Of(ReadOnlySpan<byte> key)
    {
        key = key[..Math.Min(key.Length, BytesMax)];
        var first = FolderLength(key);
        return new(first == 0 ? key : key[..(first + FolderLength(key[first..]))]);
    }

    public bool Equals(KeyPrefix other) => _bytes[.._length].SequenceEqual(other._bytes[..other._length]);

    public override bool Equals(object? obj) => obj is KeyPrefix other && Equals(other);

    public override int GetHashCode()
    {
        var hash = new HashCode();
        hash.AddBytes(_bytes[.._length]);
        return hash.ToHashCode();
    }

    public override string ToString() => Encoding.UTF8.GetString(_bytes[.._length]);

    // The length of the key's first segment, including its '/' or ':'; 0 if there is none. A separator in the first
    // byte is skipped.
    private static int FolderLength(ReadOnlySpan<byte> key) =>
        !key.IsEmpty && key[1..].IndexOfAny((byte)'/', (byte)':') is >= 0 and var at ? at + 2 : 0;

    [InlineArray(BytesMax)]
    private struct Buffer
    {
        private byte _first;
    }
}
