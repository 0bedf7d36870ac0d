using Quorate.Raft;

namespace Quorate.Node.Tests;

public sealed class InboxTests
{
    private readonly Inbox _inbox = new(new InboxBounds(RequestsMax: 2, RequestBytesMax: 100, PeerBytesMax: 10));
    private readonly InboxTurn _turn = new(ticksMax: 3);

    [Fact]
    public void A_full_inbox_rejects_proposals_but_accepts_disk_write_acknowledgements()
    {
        var waiter = new Nobody();
        Assert.True(_inbox.TryPost(new ProposalRequest(new byte[1], 1, waiter)));
        Assert.True(_inbox.TryPost(new ProposalRequest(new byte[1], 1, waiter)));

        Assert.False(_inbox.TryPost(new ProposalRequest(new byte[1], 1, waiter)));
        _inbox.PostPersisted(new WriteId(4), mayRunLoop: true);

        Assert.True(_inbox.TryTake(_turn));
        Assert.Equal(new WriteId(4), _turn.Persisted);
        Assert.Equal(2, _turn.Proposals.Count);
    }

    [Fact]
    public void Empty_queue_accepts_an_oversized_proposal_and_then_rejects_the_next_proposal()
    {
        var waiter = new Nobody();
        Assert.True(_inbox.TryPost(new ProposalRequest(new byte[500], 1, waiter)));

        Assert.False(_inbox.TryPost(new ProposalRequest(new byte[1], 1, waiter)));
    }

    [Fact]
    public void Entry_above_the_limit_of_a_peer_is_queued_between_its_heartbeats()
    {
        var inbox = new Inbox(new InboxBounds(10, 100, PeerBytesMax: 32 << 20));

        Assert.All([64, 32 << 20, 64], bytes => Assert.True(inbox.TryPostFrame(new NodeId(2), new byte[bytes])));
        Assert.False(inbox.TryPostFrame(new NodeId(2), new byte[16 << 20]));
    }

    [Fact]
    public void Under_load_a_tick_wakes_the_loop_immediately_but_a_request_does_not()
    {
        var (later, signals) = (new Later(), 0);
        var inbox = new Inbox(new InboxBounds(10, 100, 100), later) { Signal = _ => signals++, IsCrowded = true };

        inbox.TryPost(new ReadRequest(1, new Nobody()));
        Assert.Equal(0, signals);
        inbox.PostTick();
        Assert.Equal(1, signals);

        Assert.True(inbox.TryTake(_turn));
        inbox.TryPost(new ReadRequest(1, new Nobody()));
        Assert.Single(later.Work)();
        Assert.Equal(2, signals);
    }

    [Fact]
    public void Closed_inbox_rejects_new_requests_and_keeps_queued_ones()
    {
        var waiter = new Nobody();
        Assert.True(_inbox.TryPost(new ProposalRequest(new byte[1], 1, waiter)));

        _inbox.Close();

        Assert.True(_inbox.IsClosed);
        Assert.False(_inbox.TryPost(new ProposalRequest(new byte[1], 1, waiter)));
        Assert.False(_inbox.TryPost(new ReadRequest(1, waiter)));
        Assert.False(_inbox.TryPost(new NodeInput.LeaveAsked(static _ => { })));
        Assert.True(_inbox.TryTake(_turn));
        Assert.Single(_turn.Proposals);
    }

    [Fact]
    public void Each_peer_has_its_own_byte_limit()
    {
        Assert.True(_inbox.TryPostFrame(new NodeId(1), new byte[8]));

        Assert.False(_inbox.TryPostFrame(new NodeId(1), new byte[8]));
        Assert.True(_inbox.TryPostFrame(new NodeId(2), new byte[8]));
    }

    [Fact]
    public void Excess_forwarded_proposals_are_rejected_without_blocking_other_peer_messages()
    {
        var inbox = new Inbox(new InboxBounds(RequestsMax: 2, RequestBytesMax: 100, PeerBytesMax: 1000));
        var forward = Peer.Samples.Forward;
        var body = Peer.Samples.BodyOf(Peer.Samples.Written(buffer => PeerCodec.TryWriteForward(
            buffer, forward, [.. forward.Proposals.Select(_ => new ReadOnlyMemory<byte>(new byte[400]))])));
        Assert.True(inbox.TryPostFrame(forward.From, body));
        Assert.True(inbox.TryPostFrame(forward.From, body));
        Assert.True(inbox.TryPostFrame(forward.From, new byte[900]));

        Assert.True(inbox.TryTake(_turn));

        Assert.Equal([false, true], _turn.Forwards.Select(frame => frame.IsRejected));
        Assert.Single(_turn.Frames);
        Assert.True(PeerCodec.TryDecode(_turn.Forwards[1].Body, out var refused));
        var kept = Assert.IsType<Message.ForwardedProposals>(refused.Message);
        Assert.Equal(forward.Proposals.Select(one => one.Id), kept.Proposals.Select(one => one.Id));
    }

    [Fact]
    public void Dequeuing_frames_frees_the_byte_budget_of_their_peer()
    {
        Assert.True(_inbox.TryPostFrame(new NodeId(1), new byte[8]));
        Assert.True(_inbox.TryTake(_turn));

        Assert.True(_inbox.TryPostFrame(new NodeId(1), new byte[8]));
    }

    [Fact]
    public void One_loop_iteration_dequeues_at_most_a_heartbeat_interval_of_ticks()
    {
        for (var i = 0; i < 7; i++)
        {
            _inbox.PostTick();
        }

        var taken = new List<int>();
        while (_inbox.TryTake(_turn))
        {
            taken.Add(_turn.Ticks);
        }

        Assert.Equal([3, 3, 1], taken);
    }

    [Fact]
    public void Inbox_keeps_only_the_highest_persisted_and_applied_positions()
    {
        _inbox.PostPersisted(new WriteId(4), mayRunLoop: true);
        _inbox.PostPersisted(new WriteId(2), mayRunLoop: true);
        _inbox.PostApplied(new LogIndex(9), 3);
        _inbox.PostApplied(new LogIndex(8), 5);

        Assert.True(_inbox.TryTake(_turn));
        Assert.Equal(new WriteId(4), _turn.Persisted);
        Assert.Equal(new LogIndex(9), _turn.Applied);
        Assert.Equal(5ul, _turn.AppliedBatch);
        Assert.False(_inbox.TryTake(_turn));
    }

    [Fact]
    public void The_loop_is_signaled_only_once_until_it_drains_the_inbox()
    {
        var wakes = 0;
        _inbox.Signal = _ => wakes++;

        _inbox.PostTick();
        _inbox.PostTick();
        Assert.Equal(1, wakes);

        Assert.True(_inbox.TryTake(_turn));
        _inbox.PostTick();
        Assert.Equal(2, wakes);
    }

    private sealed class Later : ICompletionDispatcher
    {
        public List<Action> Work { get; } = [];

        public List<T> Tell<T>(List<T> completions)
            where T : struct, ICompletion => new InlineCompletions().Tell(completions);

        public void Defer(Action work) => Work.Add(work);
    }

    private sealed class Nobody : IProposalWaiter, IReadWaiter
    {
        public void Completed(in ProposeOutcome outcome)
        {
        }

        public void Completed(in ReadOutcome outcome)
        {
        }
    }
}
