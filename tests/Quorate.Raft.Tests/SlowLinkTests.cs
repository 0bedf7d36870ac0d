using Quorate.Raft.Tests.Cluster;
using static Quorate.Raft.Tests.Cluster.Solo;

namespace Quorate.Raft.Tests;

/// <summary>Responses that take longer than a retry, and entries that take long to send or write.</summary>
public sealed class SlowLinkTests
{
    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 1)]
    [InlineData(2, 2)]
    [InlineData(3, 0)]
    public void Read_index_serves_exactly_the_reads_that_arrived_before_its_request(uint request, int served)
    {
        var solo = new Solo().Step(Beat(N2, 1)).Do(core => core.ReadIndex(new ReadId(1)));
        solo.Tick(9).Step(Beat(N2, 1)).Do(core => core.ReadIndex(new ReadId(2))).Tick();
        var requests = solo.Sent.OfType<Message.ReadIndexRequest>().ToList();
        Assert.Equal(3, requests.Count);

        solo.Step(new Message.ReadIndexResponse(N2, N1, new Term(1), requests[0].Number + request, new(1), null));

        Assert.Equal(new ReadId[] { new(1), new(2) }[..served], solo.Reads.Select(read => read.Id));
    }

    [Fact]
    public void After_a_split_vote_candidates_start_at_least_a_round_trip_apart()
    {
        var timer = new ElectionTimer(new RaftOptions { Self = N1 }, new SeededRandom(1));
        timer.Hasten(place: 0, places: 4, roundTripTicks: 40);
        var first = timer.TicksLeft;

        timer.Hasten(place: 1, places: 4, roundTripTicks: 40);

        Assert.InRange(timer.TicksLeft - first, 40, 120);
    }

    [Fact]
    public void Probe_does_not_carry_an_oversized_entry()
    {
        var solo = WithLargeEntry();

        solo.Do(core => core.PeerUnreachable(N2));

        Assert.Empty(Assert.Single(solo.Sent.OfType<Message.AppendRequest>()).Entries);
    }

    [Fact]
    public void Entry_that_a_probe_delivered_commits_while_the_other_follower_is_silent()
    {
        var solo = new Solo().LeadAndCommit().Step(Accepted(N3, 2, 2));
        solo.Propose();
        solo.Propose();
        Assert.Equal(new LogIndex(3), solo.Persist().Status.Persisted);

        solo.Do(core => core.PeerUnreachable(N2));
        Assert.Equal(Id(4, 2), solo.Sent.OfType<Message.AppendRequest>().Last().Entries[^1].Id);
        solo.Step(Accepted(N2, 2, 4)).Persist();

        Assert.Equal(new LogIndex(4), solo.Status.Commit);
    }

    [Theory]
    [InlineData(29, false)]
    [InlineData(30, true)]
    public void Large_write_gets_more_time_before_the_disk_counts_as_stalled(int ticks, bool yields)
    {
        var solo = WithLargeEntry();

        for (var i = 0; i < ticks; i++)
        {
            solo.Step(Accepted(N2, 2, 3), Accepted(N3, 2, 3)).Tick();
        }

        Assert.Equal(yields, solo.Sent.OfType<Message.TimeoutNow>().Any());
    }

    [Fact]
    public void Late_acceptance_of_an_earlier_snapshot_offer_starts_the_transfer()
    {
        var solo = new Solo().LeadAndCommit();
        solo.Propose();
        solo.Persist().Step(Accepted(N2, 2, 3)).Apply();
        solo.Do(core => core.TrimPrefix(new(3), new SnapshotMetadata(Id(3, 2), new(1), solo.Status.Config)));
        solo.Do(core => core.RangeGone(N3));

        solo.Core.Step(new Message.SnapshotResponse(N3, N1, new Term(2), Id(2, 2), Wanted: true));

        Assert.Equal(Id(3, 2), Assert.Single(solo.Core.TakeReady().Snapshots).Last);
    }

    private static Solo WithLargeEntry()
    {
        var solo = new Solo().LeadAndCommit();
        solo.Do(core => core.Propose([new ProposalHeader(new ProposalId(N1, 1, 1), EntryKind.Command, 32 << 20)]));
        solo.Sent.Clear();
        return solo;
    }
}
