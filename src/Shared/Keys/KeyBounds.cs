namespace Shared;

/// <summary>Computes ranges in etcd's notation, where one zero byte is the lowest key, or no upper bound.</summary>
internal static class KeyBounds
{
    /// <summary>The range end that covers all keys that start with a prefix.</summary>
    public static byte[] EndOfPrefix(ReadOnlySpan<byte> prefix)
    {
        // Increment the last byte below 0xff, and drop the rest. A prefix of only 0xff bytes has no upper bound.
        var end = prefix.TrimEnd(byte.MaxValue).ToArray();
        if (end is [])
        {
            return [0];
        }

        end[^1]++;
        return end;
    }

    /// <summary>The smallest range that has every key that a pattern can match.</summary>
    public static (byte[] Key, byte[] End) RangeOf(KeyPattern pattern)
    {
        var prefix = pattern.Prefix.ToArray();
        return (prefix is [] ? [0] : prefix, pattern.IsLiteral ? [.. prefix, 0] : EndOfPrefix(prefix));
    }
}
