namespace Quorate.Mvcc;

/// <content>
/// Decodes the commands with which a transaction commits, protects a revision from compaction, or reserves keys.
/// </content>
internal partial struct CommandReader
{
    private delegate T ReadItem<T>(ref CommandReader reader);

    /// <summary>Decodes a command's body. Returns null if it is malformed or has trailing bytes.</summary>
    public Command? ReadWhole(byte kind)
    {
        var command = ReadBody(kind);
        return Error is null && Remaining == 0 ? command : null;
    }

    private CommitCommand ReadCommit() => new()
    {
        FirstTriedAfter = new Revision(Int64()),
        Base = new Revision(Int64()),
        TransactionId = (ulong)Int64(),
        Label = Text(),
        Reads = ReadSpans(),
        Conditions = ReadList(CommandFormat.CompareFixedBytes, static (ref reader) => reader.ReadCompare()),
        Removes = ReadSpans(),
        Puts = ReadList(CommandFormat.CommitPutFixedBytes, static (ref reader) => reader.ReadCommitPut()),
        Adjusts = ReadList(
            CommandFormat.AdjustFixedBytes, static (ref reader) => new Adjustment(reader.Key(), reader.Int64())),
    };

    private PutCommand ReadCommitPut() => new(Key(), Bytes(Length()), Int64());

    private ClaimCommand ReadClaim()
    {
        var claim = new ClaimCommand((ulong)Int64(), new Revision(Int64()), Int64(), Text(), ReadSpans());
        if (claim is not { TransactionId: not 0, Revision.Value: >= 0, TimeToLiveMs: > 0 })
        {
            Fail("a claim lacks its transaction, its revision or its time to live");
        }

        return claim;
    }

    private KeySpan[] ReadSpans() => ReadList(
        CommandFormat.SpanFixedBytes, static (ref reader) => new KeySpan(reader.Key(), reader.Bytes(reader.Length())));

    private T[] ReadList<T>(int bytesEach, ReadItem<T> read)
    {
        var count = Count(bytesEach);
        var items = new T[Error is null ? count : 0];
        for (var i = 0; i < items.Length && Error is null; i++)
        {
            items[i] = read(ref this);
        }

        return items;
    }

    private ReadOnlyMemory<byte> Key()
    {
        var key = Bytes(Length());
        if (key.IsEmpty)
        {
            Fail("a key is empty");
        }

        return key;
    }
}
