using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node.Tests.Peer;

public sealed class PromisesTests
{
    private static readonly NodeId One = new(1);
    private static readonly NodeId Two = new(2);

    [Fact]
    public void Peer_counts_as_having_lost_data_only_if_its_term_decreases_or_its_log_shrinks_within_a_term()
    {
        Assert.Null(Promises.FindBroken([At(0, 4, 60)], [At(0, 4, 60)]));
        Assert.Null(Promises.FindBroken([At(0, 4, 60)], [At(0, 5, 10)]));
        Assert.Null(Promises.FindBroken([At(0, 4, 60)], []));
        Assert.Equal(At(0, 4, 60), Promises.FindBroken([At(0, 4, 60)], [At(0, 4, 59)]));
        Assert.Equal(At(7, 4, 0), Promises.FindBroken([At(0, 4, 60), At(7, 4, 0)], [At(7, 3, 99), At(0, 4, 61)]));
    }

    [Fact]
    public void Recorded_durable_position_never_decreases()
    {
        var promises = new Promises();
        promises.Note(At(0, 4, 60));
        promises.Note(At(0, 4, 7));
        promises.Note(At(0, 3, 99));
        promises.Note(At(7, 1, 1));

        Assert.Equal([At(0, 4, 60), At(7, 1, 1)], promises.ToArray());
    }

    [Fact]
    public void Durable_log_position_of_a_peer_is_inferred_only_from_messages_sent_after_fsync()
    {
        foreach (var message in Samples.Plain)
        {
            var body = Samples.BodyOf(Samples.Written(buffer => PeerCodec.TryWrite(buffer, message)));
            Assert.Equal(Promises.Of(message), PeerCodec.PeekPromise(body));
        }

        var refused = new Message.AppendResponse(
            One, Two, new Term(4), Accepted: false, new LogIndex(60), EntryId.Zero);
        Assert.Equal(new EntryId(new Term(4), LogIndex.Zero), Promises.Of(refused));
        Assert.Equal(new EntryId(new Term(4), new LogIndex(60)), Promises.Of(refused with { Accepted = true }));
        Assert.Null(Promises.Of(new Message.HeartbeatResponse(
            One, Two, new Term(4), 0, LogIndex.Zero, new LogIndex(60), LogIndex.Zero)));
    }

    private static Promise At(uint group, ulong term, ulong index) =>
        new(new GroupId(group), new EntryId(new Term(term), new LogIndex(index)));
}
