namespace Quorate.Mvcc;

/// <summary>
/// A change of many keys, which an <see cref="EditPlan"/> turns into one commit. The nested records are the only
/// subtypes.
/// </summary>
internal abstract record KeyEdit
{
    private KeyEdit()
    {
    }

    public static KeySpan AllKeys => new(KeyRange.FromKey, KeyRange.FromKey);

    public EditRules Rules { get; init; } = EditRules.Default;

    /// <summary>
    /// Selects one <see cref="EditPart"/>, and is empty for the first. If it is null, the edit is one commit.
    /// </summary>
    public ReadOnlyMemory<byte>? Cursor { get; init; }

    /// <summary>The label that identifies this edit's transaction in conflict reports.</summary>
    public virtual string Label => "revert";

    /// <summary>The keys that the edit names. The caller must be allowed to read them.</summary>
    public abstract KeySpan[] Reads { get; }

    /// <summary>The keys that the edit may write.</summary>
    public virtual KeySpan[] Writes => Reads;

    /// <summary>
    /// Encodes the edit as bytes that identify it uniquely. Request ids depend on this encoding, so it must not change.
    /// </summary>
    public byte[] Identify()
    {
        var part = Cursor is { } cursor ? HistoryToken.Identify($"part", cursor, default) : [];
        return [.. part, .. Rules.Identify(), .. IdentifyArguments()];
    }

    protected abstract byte[] IdentifyArguments();

    /// <summary>Restores keys to their state at a point in history.</summary>
    public sealed record Revert(KeySpan Keys, StorePoint To) : KeyEdit
    {
        public override KeySpan[] Reads => [Keys];

        protected override byte[] IdentifyArguments() =>
            HistoryToken.Identify($"revert {To.Revision} {To.UnixMs} {To.AgoMs}", Keys.Key, Keys.RangeEnd);
    }

    /// <summary>Undoes what one revision did to some keys, or to all.</summary>
    public sealed record Undo(long Revision, KeySpan? Keys = null) : KeyEdit
    {
        public override KeySpan[] Reads => Keys is { } keys ? [keys] : [];

        protected override byte[] IdentifyArguments() =>
            HistoryToken.Identify($"undo {Revision}", Keys?.Key ?? default, Keys?.RangeEnd ?? default);
    }

    /// <summary>Deletes keys.</summary>
    public sealed record Delete(KeySpan Keys) : KeyEdit
    {
        public override string Label => "delete";

        public override KeySpan[] Reads => [Keys];

        protected override byte[] IdentifyArguments() => HistoryToken.Identify($"delete", Keys.Key, Keys.RangeEnd);
    }

    /// <summary>Copies or moves a key or a prefix. The source and the destination must not overlap.</summary>
    public sealed record Copy(
        ReadOnlyMemory<byte> Source, ReadOnlyMemory<byte> Destination, bool IsPrefix, bool IsMove, bool Overwrites)
        : KeyEdit
    {
        public override string Label => IsMove ? "move" : "copy";

        /// <summary>Whether to delete the destination's keys that the source lacks.</summary>
        public bool Prunes { get; init; }

        public KeySpan SourceKeys => SpanOf(Source);

        public KeySpan DestinationKeys => SpanOf(Destination);

        public override KeySpan[] Reads => [SourceKeys, DestinationKeys];

        public override KeySpan[] Writes => IsMove ? Reads : [DestinationKeys];

        public bool Overlaps => SourceKeys.Overlaps(Destination.Span, DestinationKeys.RangeEnd.Span);

        protected override byte[] IdentifyArguments() =>
            HistoryToken.Identify($"{Label} {IsPrefix} {Overwrites}{(Prunes ? " prune" : "")}", Source, Destination);

        private KeySpan SpanOf(ReadOnlyMemory<byte> key) =>
            IsPrefix ? new(key, KeyRange.PrefixEnd(key.Span)) : new(key);
    }
}
