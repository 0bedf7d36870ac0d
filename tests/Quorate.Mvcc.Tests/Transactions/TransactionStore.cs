using System.Buffers.Binary;
using static Quorate.Mvcc.Tests.StoreDriver;

namespace Quorate.Mvcc.Tests;

/// <summary>Shorthand for transaction tests.</summary>
internal static class TransactionStore
{
    public static StoreDriver NewStore()
    {
        var store = new StoreDriver();
        store.Apply(new FeatureLevelCommand(FeatureLevels.Latest));
        return store;
    }

    public static KeySpan Span(string key, string end = "") => new(Bytes(key), Bytes(end));

    public static PutCommand Put(string key, string value = "v") => new(Bytes(key), Bytes(value));

    public static CommitCommand Add(string key, long delta) => new() { Adjusts = [new(Bytes(key), delta)] };

    public static ClaimCommand Claim(ulong id, params KeySpan[] spans) => new(id, Revision.None, 1000, "mine", spans);

    public static ApplyResult Commit(this StoreDriver store, Revision since, params KeySpan[] reads) =>
        store.Apply(new CommitCommand { Base = since, Reads = reads, Puts = [Put("written")] });

    public static ApplyResult Request(this StoreDriver store, ulong id, Command command)
    {
        store.Gather(CommittedKind.Command, CommandCodec.ToBytes(command, new CommandHead(Session: 1, Request: id)));
        store.Flush();
        return store.Results[^1];
    }

    public static KeyValue? Get(this StoreDriver store, string key)
    {
        using var view = store.State.OpenView();
        return view.TryGet(Bytes(key).Span, out var kv) ? kv : null;
    }

    public static long Counter(this StoreDriver store, string key) =>
        BinaryPrimitives.ReadInt64BigEndian(store.Get(key)!.Value.Value.Span);
}
