using Quorate.Cli.Text;
using Quorate.Client;
using Quorate.Server.Services;

namespace Quorate.Cli.Ctl.History;

/// <summary>
/// Finds arguments that are valid, but follow the habits of another tool and so change other keys than was meant.
/// <see cref="PrefixCheck"/> does the same for a missing slash.
/// </summary>
internal static class SlipCheck
{
    private const byte Slash = (byte)'/';

    /// <summary>
    /// Returns a warning if the two arguments of <c>del</c> were probably not meant as a range: they are a key and its
    /// value, files that the system's shell has put in place of a <c>*</c>, or names with nothing in common.
    /// </summary>
    public static async Task<List<string>> OfDeleteAsync(
        ClientCall call, KeyRange keys, CancellationToken cancellationToken)
    {
        // A key that starts with KEY is either meant, or the subject of the prefix check.
        var others = KeyRange.Between(KeyRange.Prefix(keys.Key).End, keys.End);
        var hasOthers = others.Key != KeyRange.All.End && others.Key < others.End;
        if (!hasOthers || !await IsSuspectAsync(call, keys, cancellationToken))
        {
            return [];
        }

        if (await PrefixCheck.PeekAsync(call, others, keysOnly: true, cancellationToken) is not { First: { } other })
        {
            return [];
        }

        return
        [
            $"two arguments are a range, so this deletes all keys from {Quote(keys.Key)} up to {Quote(keys.End)}, such "
            + $"as {Quote(other.Key)}; for one key, give only that key, and for a range without this warning, use "
            + "--range-end",
        ];
    }

    /// <summary>Returns a warning if a key is copied onto the name of a folder, instead of into the folder.</summary>
    public static async Task<List<string>> OfCopyAsync(
        ClientCall call, Bytes source, Bytes destination, CancellationToken cancellationToken)
    {
        var endsInSlash = destination.Span is [.., Slash];
        Bytes folder = endsInSlash ? destination : (byte[])[.. destination.Span, Slash];
        var name = source.Span[(source.Span.LastIndexOf(Slash) + 1)..].ToArray();
        if (name is [] || (!endsInSlash && !await IsFolderAsync()))
        {
            return [];
        }

        return
        [
            $"the new key is {Quote(destination)} itself, not a key in that folder; for that, name it in full: "
            + Quote((byte[])[.. folder.Span, .. name]),
        ];

        async Task<bool> IsFolderAsync() => FolderPrefix.EndsInName(destination.Span)
            && await PrefixCheck.PeekAsync(call, KeyRange.Prefix(folder), keysOnly: true, cancellationToken)
                is { First: not null };
    }

    private static async Task<bool> IsSuspectAsync(ClientCall call, KeyRange keys, CancellationToken cancellationToken)
    {
        // Two single letters are the usual example of a range.
        var areUnrelated = keys.Key.Span[0] != keys.End.Span[0] && (keys.Key.Length > 1 || keys.End.Length > 1);
        if (areUnrelated || (Path.Exists($"{keys.Key}") && Path.Exists($"{keys.End}")))
        {
            return true;
        }

        var stored = await PrefixCheck.PeekAsync(call, keys.Key, keysOnly: false, cancellationToken);
        return stored?.First?.Value == keys.End;
    }

    private static string Quote(Bytes key) => GoText.Quote(key.Span);
}
