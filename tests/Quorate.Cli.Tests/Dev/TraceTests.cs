using Quorate.Cli.Dev.Dashboard;
using Quorate.Cli.Serve.Supervised;
using Quorate.Raft;

namespace Quorate.Cli.Tests.Dev;

public sealed class TraceTests
{
    private static readonly NodeId Self = new(1), Peer = new(2);

    [Fact]
    public void Tracer_samples_a_flood_of_messages_and_includes_the_skipped_ones_in_its_counts()
    {
        var (clock, lines) = (new FakeTimeProvider(DateTimeOffset.UnixEpoch), new List<TraceLine>());
        var tracer = new RaftTracer("n1", clock, lines.Add);
        var commit = new Message.CommitNews(Self, Peer, new Term(2), new LogIndex(7));

        for (var i = 0; i < 1000; i++)
        {
            tracer.OnSend(commit, isSent: true);
        }

        tracer.OnSend(new Message.VoteResponse(Self, Peer, new Term(3), Granted: false), isSent: false);
        clock.Advance(TimeSpan.FromSeconds(1));
        tracer.OnSend(commit, isSent: true);

        Assert.Equal([1, 1, 1, 1, 998], lines.Select(line => line.Message!.Count));
        Assert.Equal(new TracedMessage($"{Peer}", "vote", 3, Granted: false, Dropped: true, 1), lines[3].Message);
    }

    [Fact]
    public void Trace_omits_repeated_pre_votes_until_a_leader_is_known()
    {
        var narrator = new RaftNarrator("n1");
        var preVote = new RaftFact.PreVoteStarted(new Term(3), ElectionCause.Silence);
        RaftFact[] facts = [preVote, preVote, new RaftFact.LeaderFollowed(Peer, new Term(2)), preVote];

        var texts = facts.Select(fact => narrator.Explain(fact, ClusterConfig.Empty, _ => "n2")?.Text);

        const string started = "n1 hears no heartbeat for an election timeout and starts a pre-vote.";
        Assert.Equal([started, null, "n1 follows n2 in term 2.", started], texts);
    }

    [Fact]
    public void A_reader_gets_each_trace_line_once_in_timestamp_order()
    {
        var (feed, position) = (new TraceFeed(), (long?)null);
        feed.Read(ref position);

        feed.Add(Event(at: 2));
        feed.Add(Event(at: 1));
        var (isSnapshot, lines) = feed.Read(ref position);

        Assert.False(isSnapshot);
        Assert.Equal([1, 2], lines.Select(line => line.At));
        Assert.Empty(feed.Read(ref position).Lines);
    }

    [Fact]
    public void A_reader_that_falls_behind_gets_only_the_current_state_and_the_latest_events()
    {
        var (feed, position) = (new TraceFeed(), (long?)null);
        feed.Read(ref position);
        feed.Add(new TraceLine("n1") { Process = new(7, Started: true, Paused: true, Isolated: false) });

        for (var at = 1; at <= 10_000; at++)
        {
            feed.Add(Event(at));
        }

        var (isSnapshot, lines) = feed.Read(ref position);

        Assert.True(isSnapshot);
        Assert.True(lines[0].Process!.Paused);
        Assert.Equal((201, 10_000d), (lines.Length, lines[^1].At));
    }

    [Fact]
    public void Steady_commits_do_not_push_an_election_out_of_the_timeline()
    {
        var (feed, position) = (new TraceFeed(), (long?)null);
        feed.Add(Event(at: 1, "election"));

        for (var at = 2; at <= 1000; at++)
        {
            feed.Add(Event(at, RaftNarrator.Commit));
        }

        Assert.Equal([1, 2, 1000], feed.Read(ref position).Lines.Select(line => line.At));
    }

    private static TraceLine Event(double at, string kind = "log") =>
        new("n1") { At = at, Event = new(kind, "text", "why") };
}
