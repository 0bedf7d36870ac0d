namespace Quorate.Mvcc;

/// <summary>Where a listing of changes continues. It runs from the newest revision to the oldest.</summary>
/// <param name="Since">The oldest revision to list.</param>
/// <param name="Revision">The revision at which to continue.</param>
/// <param name="Listed">How many changes of that revision have been returned.</param>
/// <param name="Key">The key of that revision at which to continue.</param>
internal readonly record struct ChangeCursor(
    long Since, long Revision, long Listed = 0, ReadOnlyMemory<byte> Key = default)
{
    /// <inheritdoc cref="HistoryToken.Read"/>
    public static ChangeCursor? Read(ReadOnlyMemory<byte> token, ReadOnlySpan<byte> request) =>
        HistoryToken.Read(token, request) is var (since, revision, listed, key)
            ? new(since, revision, listed, key)
            : null;

    public byte[] ToBytes(ReadOnlySpan<byte> request) =>
        new HistoryToken(Since, Revision, Listed, Key).ToBytes(request);
}

/// <summary>Where a diff between two revisions continues.</summary>
internal readonly record struct DiffCursor(long From, long To, ReadOnlyMemory<byte> Key)
{
    /// <inheritdoc cref="HistoryToken.Read"/>
    public static DiffCursor? Read(ReadOnlyMemory<byte> token, ReadOnlySpan<byte> request) =>
        HistoryToken.Read(token, request) is var (from, to, _, key) ? new(from, to, key) : null;

    public byte[] ToBytes(ReadOnlySpan<byte> request) => new HistoryToken(From, To, Third: 0, Key).ToBytes(request);
}

/// <summary>What the dry run of a revert, copy or move has seen.</summary>
/// <param name="Target">The revision that the edit's point in history was resolved to.</param>
/// <param name="Revision">The store's revision at the dry run.</param>
/// <param name="Digest">The digest of the planned writes.</param>
/// <param name="PartEnd">For an edit in parts, the key at which the next part starts; otherwise empty.</param>
internal readonly record struct PreviewToken(long Target, long Revision, long Digest, ReadOnlyMemory<byte> PartEnd)
{
    /// <inheritdoc cref="HistoryToken.Read"/>
    public static PreviewToken? Read(ReadOnlyMemory<byte> token, ReadOnlySpan<byte> request) =>
        HistoryToken.Read(token, request) is var (target, revision, digest, partEnd)
            ? new(target, revision, digest, partEnd)
            : null;

    public byte[] ToBytes(ReadOnlySpan<byte> request) =>
        new HistoryToken(Target, Revision, Digest, PartEnd).ToBytes(request);
}

/// <summary>Where an edit in parts continues.</summary>
/// <param name="Target">The revision that the first part resolved its point in history to.</param>
/// <param name="Unwritten">The growth of the earlier parts that have been planned, but not written.</param>
/// <param name="Start">The key at which the part starts.</param>
internal readonly record struct PartCursor(long Target, EditGrowth Unwritten, ReadOnlyMemory<byte> Start)
{
    /// <inheritdoc cref="HistoryToken.Read"/>
    public static PartCursor? Read(ReadOnlyMemory<byte> token, ReadOnlySpan<byte> request) =>
        HistoryToken.Read(token, request) is var (target, bytes, memoryBytes, start)
            ? new(target, new EditGrowth(bytes, memoryBytes), start)
            : null;

    public byte[] ToBytes(ReadOnlySpan<byte> request) =>
        new HistoryToken(Target, Unwritten.Bytes, Unwritten.MemoryBytes, Start).ToBytes(request);
}
