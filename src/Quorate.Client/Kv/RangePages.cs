using System.Runtime.CompilerServices;

namespace Quorate.Client;

/// <summary>
/// Reads a range in key order at one revision, with one request per page, because etcd before 3.7 cannot stream a
/// range. It applies the pattern and the folder depth to each response, because etcd and older members ignore them.
/// </summary>
internal static class RangePages
{
    private const int PageKeys = 1000;

    // A page grows to about this size, counting each key with its metadata.
    private const int PageBytes = 8 << 20, KeyOverheadBytes = 32;

    /// <summary>Returns at least one page. A page may be empty, and a folder is returned as its first key.</summary>
    public static async IAsyncEnumerable<Page> ReadAsync(
        IKvClient kv, KeyRange keys, GetOptions options, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var left = options.Limit > 0 ? options.Limit : long.MaxValue;
        var next = options with { Limit = Math.Min(left, PageKeys) };
        var lastFolder = Bytes.Empty;
        while (true)
        {
            var response = await kv.GetAsync(keys, next, cancellationToken).ConfigureAwait(false);
            var revision = next.Revision > 0 ? next.Revision : response.Header.Revision;
            List<KeyValue> found = [];
            foreach (var one in response.KeyValues)
            {
                if (left == 0 || IsIn(lastFolder, one.Key) || options.Pattern?.Matches(one.Key.Span) == false)
                {
                    continue;
                }

                found.Add(one);
                left--;
                lastFolder = FolderOf(one.Key, options.FolderDepth);
            }

            yield return new Page(response.Header, revision, found);
            if (!response.More || left == 0)
            {
                yield break;
            }

            // Later pages are full whatever the limit: a server that ignores the filter may need many to reach it.
            next = next with { Limit = NextPageKeys(response, lastFolder), Revision = revision };
            var last = response.KeyValues[^1].Key;
            byte[] after = IsIn(lastFolder, last) ? KeyFolders.After(lastFolder.Span) : [.. last.Span, 0];
            keys = keys with { Key = after };
        }
    }

    /// <summary>The name of a key's folder at a depth; empty if it is in none.</summary>
    public static Bytes FolderOf(Bytes key, int depth)
    {
        var length = KeyFolders.FolderOf(key.Span, depth).Length;
        return length == 0 ? Bytes.Empty : key.Memory[..length];
    }

    // For each page, etcd counts all remaining keys of the range, so pages of a fixed size would take quadratic time.
    // A member that applies the filters returns no count. A page that was mostly one folder was already too large.
    private static long NextPageKeys(GetAnswer page, Bytes lastFolder)
    {
        var keys = page.KeyValues;
        if (page.Count <= keys.Count || IsIn(lastFolder, keys[keys.Count / 2].Key))
        {
            return PageKeys;
        }

        var bytes = keys.Sum(static one => (long)one.Key.Length + one.Value.Length + KeyOverheadBytes);
        return Math.Max(PageKeys, Math.Min(2L * keys.Count, PageBytes / (bytes / keys.Count)));
    }

    private static bool IsIn(Bytes folder, Bytes key) => !folder.IsEmpty && key.Span.StartsWith(folder.Span);

    /// <summary>The keys of one response that passed the filters, and the revision that they were read at.</summary>
    public sealed record Page(AnswerHeader Header, long Revision, IReadOnlyList<KeyValue> KeyValues);
}
