using System.Runtime.CompilerServices;
using System.Text;
using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Server;

/// <summary>
/// Collects a request's key prefix, rate limit delay and body size while it is served. They are added to the statistics
/// when the request ends.
/// </summary>
internal record struct RequestUsage
{
    /// <summary>The prefix of the first key that the request has read or written; empty if there is none.</summary>
    public KeyPrefix Prefix { get; private set; }

    /// <summary>The length of the prefix's first path segment if it has two; otherwise 0.</summary>
    public int ParentLength { get; private set; }

    /// <summary>How long a rate limit has delayed the request. This does not count as server latency.</summary>
    public TimeSpan Delay { get; set; }

    /// <summary>The bytes of the HTTP bodies that have been read and written.</summary>
    public long BodyBytes { get; set; }

    public void OnKeys(in KeySpan keys)
    {
        if (Prefix.IsEmpty)
        {
            var key = keys.Key.Span;
            key = key is [] or [0] && !keys.RangeEnd.IsEmpty ? "*"u8 : key;
            (var length, ParentLength) = KeyPrefix.Measure(key);
            Prefix = new KeyPrefix(key[..length]);
        }
    }
}

/// <summary>
/// A key's first one or two path segments, each ending in '/' or ':'. A key without a separator is its own prefix. The
/// bytes are copied into the struct, because request buffers are reused.
/// </summary>
internal readonly struct KeyPrefix : IEquatable<KeyPrefix>
{
    // With its length, a prefix takes 64 bytes. A larger struct would be copied by a call instead of inline.
    private const int BytesMax = 63;

    private readonly Buffer _bytes;
    private readonly byte _length;

    public KeyPrefix(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(_bytes);
        _length = (byte)bytes.Length;
    }

    public bool IsEmpty => _length == 0;

    /// <summary>The length of a key's prefix, and of the prefix's first segment if it has two.</summary>
    public static (int Prefix, int Parent) Measure(ReadOnlySpan<byte> key)
    {
        key = key[..Math.Min(key.Length, BytesMax)];
        var first = FolderLength(key);
        return first == 0 ? (key.Length, 0)
            : FolderLength(key[first..]) is var second and > 0 ? (first + second, first)
            : (first, 0);
    }

    public KeyPrefix Truncate(int length) => new(_bytes[..length]);

    public bool Equals(KeyPrefix other) => _bytes[.._length].SequenceEqual(other._bytes[..other._length]);

    public override bool Equals(object? obj) => obj is KeyPrefix other && Equals(other);

    public override int GetHashCode() => (int)Crc32C.Of(_bytes[.._length]);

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
