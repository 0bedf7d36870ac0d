using System.Text.Unicode;
using Quorate.Mvcc;
using static Quorate.Server.Services.HistoryFailures;
using Name = System.ReadOnlyMemory<byte>;

namespace Quorate.Server.Services;

/// <summary>
/// Describes what a missing slash does to an edit: the prefix <c>app</c> also selects <c>app-billing/</c>, and a copy
/// from <c>app/</c> to <c>shop</c> writes <c>shopcolor</c>. A prefix that ends in other punctuation is taken as meant.
/// </summary>
internal static class FolderPrefix
{
    public const string WarningCode = "missing_separator";

    /// <summary>Whether a byte continues a name, rather than separating two names.</summary>
    public static bool IsInName(byte character) => character > 0x7F || char.IsAsciiLetterOrDigit((char)character);

    /// <summary>Whether a prefix is text that may lack its slash.</summary>
    public static bool EndsInName(ReadOnlySpan<byte> prefix) => prefix is [.., var last] && IsInName(last)
        && Utf8.IsValid(prefix) && !prefix.ContainsAnyInRange((byte)0, (byte)0x1F);

    /// <summary>Returns the warnings for an edit, given the keys that it puts and those that it deletes.</summary>
    public static List<string> Check(KeyEdit edit, IEnumerable<Name> puts, IEnumerable<Name> deletes) => edit switch
    {
        KeyEdit.Copy { IsPrefix: true, Source: var source, Destination: var destination } =>
        [
            .. CheckCopy(
                source, destination,
                puts.Select(key => Rename(key, destination, source)).Concat(Under(source, deletes))),
            .. CheckSelection(destination, Under(destination, deletes)),
        ],
        { Reads: [var keys] } when keys.RangeEnd.Span.SequenceEqual(KeyRange.PrefixEnd(keys.Key.Span)) =>
            edit is KeyEdit.Delete
                ? CheckSelection(keys.Key, deletes)
                : FindNeighbor(keys.Key, puts.Concat(deletes), "the prefix"),
        _ => [],
    };

    /// <summary>Returns a warning if some of the keys with a prefix are outside its folder.</summary>
    public static List<string> CheckSelection(Name prefix, IEnumerable<Name> keys) =>
        UsesFolders(prefix, keys) ? FindNeighbor(prefix, keys, "the prefix") : [];

    /// <summary>Returns the warnings for replacing the prefix of some keys.</summary>
    public static List<string> CheckCopy(Name source, Name destination, IEnumerable<Name> keys)
    {
        var (isJoined, isDoubled) =
            (IsFolder(source) && EndsInName(destination.Span), EndsInName(source.Span) && IsFolder(destination));
        var misnamed = (isJoined || isDoubled ? keys : [])
            .Where(key => key.Length > source.Length && IsSeparator(key.Span[source.Length]) == isDoubled);
        return
        [
            .. UsesFolders(source, keys) ? FindNeighbor(source, keys, "both prefixes") : [],
            .. from key in misnamed.Take(1)
               select $"{Quote(key.Span)} becomes {Quote(Rename(key, source, destination).Span)}, because "
                   + $"{Quote((isJoined ? destination : source).Span)} does not end with a separator",
        ];
    }

    /// <summary>Replaces the prefix of a key.</summary>
    public static Name Rename(Name key, Name source, Name destination) =>
        (byte[])[.. destination.Span, .. key.Span[source.Length..]];

    // Flat names such as job1 and job2 are selected by a prefix without a slash on purpose.
    private static bool UsesFolders(Name prefix, IEnumerable<Name> keys) =>
        EndsInName(prefix.Span) && keys.Any(key => key.Span[prefix.Length..].ContainsAny("/:"u8));

    private static List<string> FindNeighbor(Name prefix, IEnumerable<Name> keys, string what)
    {
        var longer = EndsInName(prefix.Span) ? keys.Where(key => key.Length > prefix.Length) : [];
        var separator = !longer.Any(key => Next(key) == '/') && longer.Any(key => Next(key) == ':') ? ':' : '/';
        return
        [
            .. from key in longer.Where(key => Next(key) != separator).Take(1)
               select $"the prefix {Quote(prefix.Span)} also selects {Quote(key.Span)}; for only the folder, end "
                   + $"{what} with \"{separator}\"",
        ];

        byte Next(Name key) => key.Span[prefix.Length];
    }

    private static IEnumerable<Name> Under(Name prefix, IEnumerable<Name> keys) =>
        keys.Where(key => key.Span.StartsWith(prefix.Span));

    private static bool IsFolder(Name prefix) => prefix.IsEmpty || IsSeparator(prefix.Span[^1]);

    private static bool IsSeparator(byte character) => character is (byte)'/' or (byte)':';
}
