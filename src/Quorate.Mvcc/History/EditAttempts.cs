namespace Quorate.Mvcc;

/// <summary>Carries over what one attempt to commit an edit has learned to the next.</summary>
/// <remarks>
/// The first commit reads the edit's whole ranges, so a lock that changes hands there fails it. If the next plan is
/// the same, the conflict was irrelevant, and later commits do not read that key's folder, or in the end any range.
/// They always read the keys that they write or copy. A concurrent write that they miss is therefore kept, as if it had
/// come just after the edit.
/// </remarks>
internal sealed class EditAttempts
{
    private const int FoldersMax = 2;

    private readonly List<KeySpan> _unread = [];
    private long _digest;

    /// <summary>The revision that the first attempt resolved its point to.</summary>
    public long? Target { get; private set; }

    /// <summary>The conflict that failed the last commit.</summary>
    public Conflict? Conflict { get; set; }

    /// <summary>Whether the commit no longer reads the whole ranges of the edit.</summary>
    public bool IsNarrowed => _unread.Count > 0;

    /// <summary>Records a plan, and returns the ranges that its commit leaves out of its reads.</summary>
    public SpanSet OnPlanned(long target, long digest)
    {
        if (Conflict is { Key: var key } && digest == _digest)
        {
            // The conflict did not change the plan, so stop reading that key's folder.
            var folder = key[..(key.Span.LastIndexOf((byte)'/') + 1)];
            var dropsAllRanges = folder.IsEmpty || _unread.Count >= FoldersMax;
            _unread.Add(dropsAllRanges ? KeyEdit.AllKeys : new(folder, KeyRange.PrefixEnd(folder.Span)));
        }

        Target = target;
        _digest = digest;
        Conflict = null;
        return new SpanSet(_unread);
    }
}
