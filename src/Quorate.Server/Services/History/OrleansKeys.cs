using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>
/// Recognizes the keys of an Orleans membership table (docs/format/orleans.md). They have no lease, but rolling them
/// back splits the Orleans cluster.
/// </summary>
internal static class OrleansKeys
{
    /// <summary>Under a custom prefix, the version key is recognized by the readable rows beside it.</summary>
    public static bool IsMembership(ReadOnlySpan<byte> key, ReadView? view)
    {
        var folder = ParentOf(key, out var name);
        if (!name.SequenceEqual("version"u8))
        {
            return IsRow(key);
        }

        return IsTable(folder) && (key.StartsWith("orleans/"u8) || HasRows(view, [.. folder, .. "/silos/"u8]));
    }

    /// <summary>The version key of the table that has this row; null if the key is not a row.</summary>
    public static KeySpan? FindVersionOf(ReadOnlySpan<byte> key) =>
        IsRow(key) ? new KeySpan((byte[])[.. ParentOf(ParentOf(key, out _), out _), .. "/version"u8]) : null;

    private static bool HasRows(ReadView? view, byte[] prefix) => view is not null
        && view.Scope?.CanRead(prefix, KeyRange.PrefixEnd(prefix)) != false
        && view.History.Keys(new(prefix, KeyRange.PrefixEnd(prefix))).Take(1).Any(static row => IsRow(row.Key));

    // A row is named IP:PORT@GENERATION.
    private static bool IsRow(ReadOnlySpan<byte> key)
    {
        var folder = ParentOf(key, out var name);
        var table = ParentOf(folder, out var kind);
        var isInRowFolder = IsTable(table) && (kind.SequenceEqual("silos"u8) || kind.SequenceEqual("heartbeats"u8));
        return isInRowFolder && name.Contains((byte)':') && name.Contains((byte)'@');
    }

    private static bool IsTable(ReadOnlySpan<byte> folder) => ParentOf(folder, out _).EndsWith("/clusters"u8);

    private static ReadOnlySpan<byte> ParentOf(ReadOnlySpan<byte> path, out ReadOnlySpan<byte> name)
    {
        var slash = path.LastIndexOf((byte)'/');
        name = path[(slash + 1)..];
        return path[..Math.Max(0, slash)];
    }
}
