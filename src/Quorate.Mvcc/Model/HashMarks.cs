namespace Quorate.Mvcc;

/// <summary>
/// Samples ("marks") of a running hash, which replicas use to compare their state. One sample is kept at the newest
/// position. Older ones are kept at the positions found by repeatedly clearing its lowest set bit: for 13, at 12 and 8.
/// Replicas at different positions thus share samples without coordinating: one at 14 also has 12 and 8. The closer the
/// replicas are, the more recent their shared samples. Immutable; at most 64 samples.
/// </summary>
public sealed class HashMarks
{
    /// <summary>An empty set of marks.</summary>
    public static readonly HashMarks None = new(0, 0, null);

    private readonly ulong _hash;
    private readonly HashMarks? _older;

    private HashMarks(ulong position, ulong hash, HashMarks? older)
    {
        Newest = position;
        _hash = hash;
        _older = older;
    }

    /// <summary>
    /// The position, such as a log index, at which the hash was last sampled; 0 if there is no sample.
    /// </summary>
    public ulong Newest { get; }

    /// <summary>The sampled hashes and their positions, newest first.</summary>
    public IEnumerable<(ulong Position, ulong Hash)> All()
    {
        for (var mark = this; mark._older is not null; mark = mark._older)
        {
            yield return (mark.Newest, mark._hash);
        }
    }

    /// <summary>The hash at a position; null if no sample is kept for that position.</summary>
    public ulong? At(ulong position)
    {
        if (_older is null || position > Newest)
        {
            return null;
        }

        return position == Newest ? _hash : _older.At(position);
    }

    /// <summary>
    /// Returns a copy with this hash as the newest sample, and without obsolete samples. Position 0 is never sampled.
    /// </summary>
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

    /// <summary>
    /// Whether the hash at <paramref name="position"/> is kept when <paramref name="newest"/> is the newest position.
    /// </summary>
    internal static bool IsKept(ulong position, ulong newest) => (position ^ newest) < (position & (~position + 1));
}
