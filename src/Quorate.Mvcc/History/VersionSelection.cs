namespace Quorate.Mvcc;

/// <summary>
/// References to the key versions that one history response will contain. Selecting is separate from copying, so that
/// the caller can reserve memory in between. The read view must stay open until the versions are copied.
/// </summary>
internal sealed class VersionSelection
{
    /// <summary>
    /// The maximum size of a page, unless its first item alone is larger. It also limits the total size of the values
    /// in the response to a revert, copy or move.
    /// </summary>
    public const int BytesMax = 1 << 20;

    private readonly List<VersionPair> _pairs = [];

    public IReadOnlyList<VersionPair> Pairs => _pairs;

    public HistoryFault? Fault { get; init; }

    /// <summary>
    /// For a diff, the first of the two compared revisions. For a list of changes, the revision after which none of the
    /// requested keys has lost history to compaction.
    /// </summary>
    public long From { get; init; }

    /// <summary>For a list of changes, a time from which the keys can be restored; 0 if it is unknown.</summary>
    public long FromMs { get; init; }

    /// <summary>The second revision of a diff.</summary>
    public long To { get; init; }

    /// <summary>The cursor for the next page; empty on the last page.</summary>
    public byte[] Cursor { get; set; } = [];

    /// <summary>The approximate number of bytes needed to copy the selected key versions.</summary>
    public long Bytes { get; private set; }

    /// <summary>
    /// Selects all changes of a revert, copy or move, in key order. Values that would take the total above
    /// <c>BytesMax</c> are omitted.
    /// </summary>
    public static VersionSelection OfEdit(List<VersionPair> pairs)
    {
        pairs.Sort(static (one, other) => one.Key.SequenceCompareTo(other.Key));
        var all = new VersionSelection();
        var left = (long)BytesMax;
        foreach (var pair in pairs)
        {
            var fits = pair.ValueBytes <= left;
            left -= fits ? pair.ValueBytes : 0;
            all.Add(pair with { HasValues = fits });
        }

        return all;
    }

    /// <summary>Adds an item to a page, unless that is full.</summary>
    public bool TryAdd(VersionPair pair, HistoryQuery query)
    {
        pair = pair with { HasValues = !query.KeysOnly };
        var fits = _pairs.Count == 0 || (_pairs.Count < query.PageSize && Bytes + pair.Bytes <= BytesMax);
        if (fits)
        {
            Add(pair);
        }

        return fits;
    }

    /// <inheritdoc cref="VersionPair.Copy"/>
    public KeyTransition[] Copy() => [.. _pairs.Select(static pair => pair.Copy())];

    private void Add(VersionPair pair)
    {
        _pairs.Add(pair);
        Bytes += pair.Bytes;
    }
}
