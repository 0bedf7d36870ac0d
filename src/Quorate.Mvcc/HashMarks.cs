namespace Quorate.Mvcc;

/// <summary>
/// A chained hash at its newest position, and at the positions that are left when the lowest set bit of that number is
/// cleared again and again: 13, 12, 8. Replicas at different positions so share some without having agreed on any, and
/// the closer they are, the more recent. Immutable; at most 64 marks.
/// </summary>
public sealed class HashMarks
{
    /// <summary>No mark.</summary>
    public static readonly HashMarks None = new(0, 0, null);

    private readonly ulong _hash;
    private readonly HashMarks? _older;

    private HashMarks(ulong position, ulong hash, HashMarks? older) =>
        (Newest, _hash, _older) = (position, hash, older);

    /// <summary>The newest position; 0 when there is no mark.</summary>
    public ulong Newest { get; }

    /// <summary>The marks, newest first.</summary>
    public IEnumerable<(ulong Position, ulong Hash)> All()
    {
        for (var mark = this; mark._older is not null; mark = mark._older)
        {
            yield return (mark.Newest, mark._hash);
        }
    }

    /// <summary>The hash at a position; null when there is no mark.</summary>
    public ulong? At(ulong position) =>
        _older is null || position > Newest ? null : position == Newest ? _hash : _older.At(position);

    /// <summary>With a newest mark, and without those that are not kept beside it. Position 0 has no mark.</summary>
    public HashMarks With(ulong position, ulong hash)
    {
        var kept = this;
        while (kept._older is not null && (kept.Newest == position || !IsKept(kept.Newest, position)))
        {
            kept = kept._older;
        }

        return position == 0 ? None : new HashMarks(position, hash, kept);
    }

    /// <inheritdoc/>
    public override string ToString() =>
        string.Join(' ', All().Select(static mark => $"{mark.Position}={mark.Hash:x16}"));

    /// <summary>Whether a position has a mark while another one is the newest.</summary>
    internal static bool IsKept(ulong position, ulong newest) => (position ^ newest) < (position & (~position + 1));
}
