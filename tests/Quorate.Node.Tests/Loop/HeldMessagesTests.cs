using Quorate.Raft;

namespace Quorate.Node.Tests;

public sealed class HeldMessagesTests
{
    private static readonly NodeId One = new(1);

    [Fact]
    public void Identical_responses_that_wait_for_an_fsync_are_queued_only_once()
    {
        var held = new HeldMessages();
        var released = new List<Message>();
        for (ulong time = 1; time <= 1000; time++)
        {
            held.Add(Refusal(to: 2), new WriteId(time));
            held.Add(Refusal(to: 3), new WriteId(time));
        }

        Assert.Equal(2, held.Count);
        held.Release(WriteId.None, released);
        Assert.Empty(released);
        held.Release(new WriteId(1), released);
        Assert.Equal([Refusal(to: 2), Refusal(to: 3)], released);

        held.Add(Refusal(to: 2), new WriteId(7));
        Assert.Equal(1, held.Count);
    }

    private static Message.PreVoteResponse Refusal(ulong to) => new(One, new NodeId(to), new Term(4), Granted: false);
}
