using System.Buffers;

namespace Quorate.Mvcc.Tests;

/// <summary>A bad argument is the caller's error. It is no violated invariant, which would stop a node.</summary>
public sealed class MisuseTests
{
    private static readonly PutCommand Put = new("key"u8.ToArray(), "value"u8.ToArray());

    [Fact]
    public void View_rejects_a_transaction_that_writes()
    {
        using var state = new StateMachine(new StateMachineOptions());
        using var view = state.OpenView();

        Assert.Throws<ArgumentException>("txn", () => view.Run(new TxnCommand([], [new TxnOperation.Put(Put)], [])));
    }

    [Theory]
    [InlineData(1, 2, true)]
    [InlineData(0, 2, false)]
    [InlineData(1, 3, false)]
    public void Preview_opens_only_if_its_entries_follow_the_view(ulong term, ulong index, bool opens)
    {
        using var store = new StoreDriver();
        store.Put("k", "v");
        using var view = store.State.OpenView();

        using var preview = TailView.TryOpen(view, [new(new(term, index), CommittedKind.Noop, default, false)]);

        Assert.Equal(opens, preview is not null);
    }

    [Fact]
    public void Command_is_not_written_into_a_longer_target() => Assert.Throws<ArgumentException>(
        "target", static () => CommandCodec.Write(Put, new byte[CommandCodec.EncodedLength(Put) + 1].AsSpan()));

    [Fact]
    public void Oversized_key_and_row_have_their_own_errors()
    {
        Assert.Throws<ArgumentException>(static () => new Record(keyLength: 256 << 20, valueLength: 0));
        Assert.Throws<InvalidOperationException>(
            static () => StateWriter.Row(new ArrayBufferWriter<byte>(), StateFormat.RowBytesMax + 1, out _).Length);
    }
}
