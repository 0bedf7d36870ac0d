using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>Lists the keys and folders directly under a prefix, seeking past the keys of each folder.</summary>
internal sealed class FolderListing : IRangeSink
{
    // The most index entries to visit when counting a folder's keys, to bound a request's duration. At this limit, the
    // key count is reported as a lower bound.
    private const long EntriesMax = 8_000_000;

    private readonly List<KeyFolder> _folders = [];
    private readonly List<KeySummary> _keys = [];
    private readonly ReadView _view;
    private readonly PageQuery _query;
    private byte[]? _pendingFolder;

    private FolderListing(ReadView view, PageQuery query)
    {
        _view = view;
        _query = query;
    }

    ValueUse IRangeSink.Values => ValueUse.None;

    /// <summary>Reads one page.</summary>
    public static KeyPage Read(ReadView view, SpanSet readable, PageQuery query)
    {
        var listing = new FolderListing(view, query);
        var scanner = new KeyScanner(view, readable, EntriesMax);
        var rest = query.Rest;
        var cursor = scanner.Scan(rest, listing);

        // TryTake stops the scan at each subfolder. Count that folder's keys, and resume after it.
        while (listing._pendingFolder is { } folder)
        {
            var end = KeyRange.PrefixEnd(folder);
            listing._folders.Add(new KeyFolder(Excerpt.OfKey(folder), scanner.Count(new KeySpan(folder, end))));
            listing._pendingFolder = null;
            cursor = scanner.Scan(rest with { Key = end }, listing);
        }

        // If the whole folder fits on this page, add up the key counts on the page instead of scanning the folder
        // again.
        var isOnlyPage = query.Cursor.Length == 0 && cursor is null;
        var count = isOnlyPage
            ? new KeyCount(
                listing._keys.Count + listing._folders.Sum(static folder => folder.Count.Keys),
                listing._folders.TrueForAll(static folder => folder.Count.IsExact))
            : new KeyScanner(view, readable, EntriesMax).Count((query with { Cursor = [] }).Rest);
        return new KeyPage(view.Revision, listing._folders, listing._keys, cursor) { Count = count };
    }

    /// <inheritdoc/>
    public bool TryTake(in StoredKeyValue kv)
    {
        if (_folders.Count + _keys.Count == _query.Limit)
        {
            return false;
        }

        // A flat listing shows the keys of subfolders too, and each key with its stamp (time and author).
        var slash = kv.Key[_query.Prefix.Length..].IndexOf((byte)'/');
        if (slash >= 0 && !_query.IsFlat)
        {
            // The key is in a subfolder. Stop the scan, so that Read lists that folder and skips its keys.
            _pendingFolder = kv.Key[..(_query.Prefix.Length + slash + 1)].ToArray();
            return false;
        }

        var summary = KeySummary.Read(_view, kv.Key);
        _keys.Add(_query.IsFlat ? summary with { Stamp = _view.History.Latest(kv.Key)?.Stamp.Copy() } : summary);
        return true;
    }
}
