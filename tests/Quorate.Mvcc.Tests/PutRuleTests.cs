using static Quorate.Mvcc.Tests.StoreDriver;

namespace Quorate.Mvcc.Tests;

/// <summary>A put has the same validation and effect on every code path.</summary>
public sealed class PutRuleTests
{
    public static TheoryData<bool, long, bool, bool, bool> Puts
    {
        get
        {
            var all = new TheoryData<bool, long, bool, bool, bool>();
            for (var bits = 0; bits < 32; bits++)
            {
                all.Add((bits & 1) != 0, (bits & 2) != 0 ? 7 : 0, (bits & 4) != 0, (bits & 8) != 0, (bits & 16) != 0);
            }

            return all;
        }
    }

    [Theory]
    [MemberData(nameof(Puts))]
    public void Put_has_the_same_effect_with_or_without_a_transaction_or_a_command_header(
        bool exists, long lease, bool ignoreValue, bool ignoreLease, bool prevKv)
    {
        var put = new PutCommand(Bytes("k"), Bytes("new"), lease, ignoreValue, ignoreLease, prevKv);
        using var alone = Begun(exists);
        using var inTxn = Begun(exists);
        using var withHead = Begun(exists);
        var head = new CommandHead("root", AuthRevision: 3, Session: 9, Request: 4);
        var bytes = new byte[CommandCodec.EncodedLength(put, head)];
        CommandCodec.Write(put, head, bytes);

        var first = alone.Apply(put);
        var second = inTxn.Apply(new TxnCommand([], [new TxnOperation.Put(put)], []));
        withHead.Gather(CommittedKind.Command, bytes);
        withHead.Flush();

        Assert.Equal(
            lease != 0 ? ApplyError.LeaseNotFound
                : !exists && (ignoreValue || ignoreLease) ? ApplyError.KeyNotFound
                : ApplyError.None,
            first.Error);
        Assert.Equal(first.Error, withHead.Results[^1].Error);

        // If both the key and the lease are missing, etcd returns LeaseNotFound for a plain put but KeyNotFound in a
        // transaction. Errors go into the state hash, which a snapshot includes. So in that case, the snapshots of
        // "alone" and "inTxn" differ.
        var hasBoth = lease != 0 && !exists && (ignoreValue || ignoreLease);
        Assert.Equal(hasBoth ? ApplyError.KeyNotFound : first.Error, second.Error);
        Assert.Equal(!hasBoth, SnapshotOf(alone.State).SequenceEqual(SnapshotOf(inTxn.State)));
        Assert.Equal(SnapshotOf(alone.State), SnapshotOf(withHead.State));
        Assert.Equal(head, CommandCodec.HeadOf(bytes));
    }

    private static StoreDriver Begun(bool exists)
    {
        var store = new StoreDriver();
        store.Put("other", "o");
        if (exists)
        {
            store.Put("k", "old");
        }

        return store;
    }
}
