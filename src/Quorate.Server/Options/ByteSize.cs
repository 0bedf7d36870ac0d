namespace Quorate.Server;

/// <summary>
/// Parses sizes: a number of bytes, or a number with a unit, in any case. As in Kubernetes, <c>8GiB</c> and <c>8Gi</c>
/// count in powers of 1024, and <c>8GB</c> and <c>8G</c> in powers of 1000.
/// </summary>
internal static class ByteSize
{
    // "B" comes last, because other units end with it.
    private static readonly (string Unit, long Bytes)[] Units =
    [
        ("KiB", 1L << 10), ("Ki", 1L << 10), ("kB", 1_000), ("k", 1_000),
        ("MiB", 1L << 20), ("Mi", 1L << 20), ("MB", 1_000_000), ("M", 1_000_000),
        ("GiB", 1L << 30), ("Gi", 1L << 30), ("GB", 1_000_000_000), ("G", 1_000_000_000),
        ("TiB", 1L << 40), ("Ti", 1L << 40), ("TB", 1_000_000_000_000), ("T", 1_000_000_000_000),
        ("B", 1),
    ];

    /// <summary>Writes a size exactly, such as <c>1.5MiB</c>.</summary>
    public static string Format(long bytes) => bytes switch
    {
        >= 1L << 30 when bytes % (1L << 30) == 0 => $"{bytes >> 30}GiB",
        >= 1L << 20 when bytes % (1L << 19) == 0 => FormattableString.Invariant($"{bytes / (decimal)(1 << 20)}MiB"),
        _ => $"{bytes}",
    };

    public static bool TryParse(string text, out long bytes)
    {
        if (NumberText.TryParseInteger(text, out bytes))
        {
            return true;
        }

        var size = text.Trim();
        var (unit, scale) = Array.Find(Units, each => size.EndsWith(each.Unit, StringComparison.OrdinalIgnoreCase));
        if (unit is null || !NumberText.TryParse(size[..^unit.Length], out var count)
            || Math.Abs(count) > long.MaxValue / scale)
        {
            return false;
        }

        // Round away from zero, so that a tiny size does not become 0, which has a special meaning in most settings.
        bytes = Math.Sign(count) * (long)Math.Ceiling(Math.Abs(count) * scale);
        return true;
    }
}
