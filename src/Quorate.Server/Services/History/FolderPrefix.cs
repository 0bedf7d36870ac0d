using System.Text.Unicode;
using Quorate.Mvcc;
using static Quorate.Server.Services.HistoryFailures;
using Name = System.ReadOnlyMemory<byte>;

namespace Quorate.Server.Services;

/// <summary>
/// Describes what a missing slash does to an edit: the prefix <c>app</c> also selects <c>app-billing/</c>, and a copy
/// from <c>app/</c> to <c>shop</c> writes <c>shopcolor</c>. A prefix that ends in other punctuation is taken as meant,
/// and so is one that names no folder, such as <c>log/2025</c> for <c>log/2025-01/</c>.
/// </summary>
internal static class FolderPrefix
{
    public const string WarningCode = "missing_separator";

    /// <summary>Whether a byte continues a name, rather than separating two names.</summary>
    public static bool IsInName(byte character) => character > 0x7F || char.IsAsciiLetterOrDigit((char)character);

    /// <summary>Whether a prefix is text that may lack its slash.</summary>
    public static bool EndsInName(ReadOnlySpan<byte> prefix) => prefix is [.., var last] && IsInName(last)
        && Utf8.IsValid(prefix) && !prefix.ContainsAnyInRange((byte)0, (byte)0x1F);

    /// <summary>Returns the warnings for an edit.</summary>
    /// <param name="edit">The edit.</param>
    /// <param name="puts">The keys that it puts.</param>
    /// <param name="deletes">The keys that it deletes.</param>
    /// <param name="exists">Whether the store has a folder, even if the edit changes nothing in it.</param>
    public static List<string> Check(
        KeyEdit edit, IEnumerable<Name> puts, IEnumerable<Name> deletes, Predicate<Name> exists) => edit switch
        {
            // Check the source keys that are copied or moved, and then the destination keys that are pruned.
            KeyEdit.Copy { IsPrefix: true, Source: var source, Destination: var destination } =>
            [
                .. CheckCopy(
                    source, destination,
                    puts.Select(key => Rename(key, destination, source)).Concat(Under(source, deletes)), exists),
                .. CheckSelection(
                    destination, Under(destination, deletes), folder => Under(folder, puts).Any() || exists(folder)),
            ],

            // Any other edit is checked only if its range is exactly a prefix.
            { Reads: [var keys] } when keys.RangeEnd.Span.SequenceEqual(KeyRange.PrefixEnd(keys.Key.Span)) =>
                CheckSelection(keys.Key, puts.Concat(deletes), exists),
            _ => [],
        };

    /// <summary>Returns a warning if a prefix names a folder, and some of the keys are outside it.</summary>
    /// <param name="prefix">The prefix.</param>
    /// <param name="keys">The keys that it selects.</param>
    /// <param name="exists">Whether a folder exists although none of those keys is in it.</param>
    public static List<string> CheckSelection(Name prefix, IEnumerable<Name> keys, Predicate<Name>? exists = null) =>
        FindNeighbor(prefix, keys, exists, "the prefix");

    /// <summary>Returns the warnings for replacing the prefix of some keys.</summary>
    public static List<string> CheckCopy(
        Name source, Name destination, IEnumerable<Name> keys, Predicate<Name>? exists = null)
    {
        // Copying "a/" to "b" joins two names: "a/x" becomes "bx". Copying "a" to "b/" doubles the separator: "a/x"
        // becomes "b//x". So a join affects keys with no separator after the source, and doubling those with one.
        var isJoined = IsFolder(source) && EndsInName(destination.Span);
        var isDoubled = EndsInName(source.Span) && IsFolder(destination);
        var misnamed = (isJoined || isDoubled ? keys : [])
            .Where(key => key.Length > source.Length && IsSeparator(key.Span[source.Length]) == isDoubled);
        return
        [
            .. FindNeighbor(source, keys, exists, "both prefixes"),
            .. from key in misnamed.Take(1)
               select $"{Quote(key.Span)} becomes {Quote(Rename(key, source, destination).Span)}, because "
                   + $"{Quote((isJoined ? destination : source).Span)} does not end with a separator",
        ];
    }

    /// <summary>Replaces the prefix of a key.</summary>
    public static Name Rename(Name key, Name source, Name destination) =>
        (byte[])[.. destination.Span, .. key.Span[source.Length..]];

    /// <summary>The keys that start with a prefix.</summary>
    public static IEnumerable<Name> Under(Name prefix, IEnumerable<Name> keys) =>
        keys.Where(key => key.Span.StartsWith(prefix.Span));

    // Warns if a prefix such as "app" seems to mean the folder "app/", but also selects a key such as "apple". Returns
    // at most one warning.
    private static List<string> FindNeighbor(Name prefix, IEnumerable<Name> keys, Predicate<Name>? exists, string what)
    {
        var folders =
            from separator in EndsInName(prefix.Span) ? "/:" : ""
            let folder = (byte[])[.. prefix.Span, (byte)separator]
            where Under(folder, keys).Any() || exists?.Invoke(folder) == true
                || IsKeyBesideFolders(prefix, keys, (byte)separator)
            select folder;
        return
        [
            .. from folder in folders.Take(1)
               from key in keys.Where(key => key.Length > prefix.Length && !key.Span.StartsWith(folder)).Take(1)
               select $"the prefix {Quote(prefix.Span)} also selects {Quote(key.Span)}; for only the folder, end "
                   + $"{what} with \"{(char)folder[^1]}\"",
        ];
    }

    // The key "app" is a whole name too, if "app-billing/" shows that these names are not flat like job and job1.
    private static bool IsKeyBesideFolders(Name prefix, IEnumerable<Name> keys, byte separator) =>
        keys.Any(key => key.Length == prefix.Length) && keys.Any(key => key.Span[prefix.Length..].Contains(separator));

    private static bool IsFolder(Name prefix) => prefix.IsEmpty || IsSeparator(prefix.Span[^1]);

    private static bool IsSeparator(byte character) => character is (byte)'/' or (byte)':';
}
