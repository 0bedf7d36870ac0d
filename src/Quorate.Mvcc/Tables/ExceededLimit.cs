using System.Buffers.Binary;

namespace Quorate.Mvcc;

/// <summary>
/// The limit of a prefix policy that a rejected write would have exceeded. It is stored with the write's request id, so
/// that a retry gets the same error even if the policy has changed. It omits the prefix's current usage, which could
/// reveal information about keys that the caller may not read.
/// </summary>
/// <param name="Prefix">The policy's prefix.</param>
/// <param name="IsKeys">Whether it is the limit on keys, and not the one on bytes.</param>
/// <param name="Max">The limit.</param>
internal sealed record ExceededLimit(byte[] Prefix, bool IsKeys, long Max)
{
    private const int FixedBytes = 1 + sizeof(long);

    /// <summary>The encoded size.</summary>
    public int Length => FixedBytes + Prefix.Length;

    /// <summary>
    /// Returns the limit that a change would exceed, or null. The key count and the size are each checked only if the
    /// change increases them.
    /// </summary>
    public static ExceededLimit? Of(PrefixPolicy policy, PrefixUsage used, PrefixUsage change)
    {
        if (Exceeds(used.Keys, change.Keys, policy.MaxKeys))
        {
            return new(policy.Prefix, IsKeys: true, policy.MaxKeys);
        }

        if (Exceeds(used.Bytes, change.Bytes, policy.MaxBytes))
        {
            return new(policy.Prefix, IsKeys: false, policy.MaxBytes);
        }

        return null;
    }

    /// <summary>Decodes a limit. Returns null if the bytes are not exactly one valid encoded limit.</summary>
    public static ExceededLimit? Read(ReadOnlySpan<byte> bytes) =>
        bytes.Length - FixedBytes is >= 0 and <= PolicyTable.NameBytesMax && bytes[0] <= 1
            ? new(bytes[FixedBytes..].ToArray(), bytes[0] == 1, BinaryPrimitives.ReadInt64LittleEndian(bytes[1..]))
            : null;

    public void Write(Span<byte> target)
    {
        target[0] = IsKeys ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteInt64LittleEndian(target[1..], Max);
        Prefix.CopyTo(target[FixedBytes..]);
    }

    private static bool Exceeds(long used, long change, long max) => max > 0 && change > 0 && used + change > max;
}
