using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Simulator;

/// <content>What the messages of a node claim, held against its disk.</content>
internal sealed partial class ClusterChecker
{
    /// <summary>A frame leaves a node: what it claims must be on its disk.</summary>
    public void FrameLeaves(int node, ReadOnlySpan<byte> body)
    {
        var kind = PeerFrame.KindOf(body);
        if (kind is not (PeerFrameKind.VoteRequest or PeerFrameKind.VoteResponse or PeerFrameKind.AppendResponse
            or PeerFrameKind.HeartbeatRequest or PeerFrameKind.HeartbeatResponse or PeerFrameKind.PreVoteRequest
            or PeerFrameKind.PreVoteResponse or PeerFrameKind.SnapshotResponse))
        {
            return;
        }

        if (!PeerCodec.TryDecode(body.ToArray(), out var sent))
        {
            throw new CheckerException("Durability", $"node {node} sends a frame that cannot be read");
        }

        _stickiness.Sent(sent.Message);
        _echoes.Sent(sent.Message);
        var disk = _disks[node];
        Demand(IsTrueOf(disk, sent.Message), "Durability",
            $"node {node} sends {sent.Message}; its disk holds {disk}");
        switch (sent.Message)
        {
            case Message.VoteResponse { Granted: true } given:
                // One write may bring a vote and a later term at once: the disk then shows the later one only, and
                // nobody can be voted for in the earlier one any more.
                NoteVote(node, new HardState(given.Term, given.To));
                break;
            case Message.HeartbeatResponse response:
                NoteReadRound(response);
                break;
            case Message.PreVoteRequest asked:
                var key = (asked.Term.Value, asked.From.Value);
                _preVotesAsked[key] = asked.Last > _preVotesAsked.GetValueOrDefault(key)
                    ? asked.Last
                    : _preVotesAsked[key];
                break;
        }
    }

    // What each message claims: docs/raft/durability.md.
    private bool IsTrueOf(DurableLog disk, Message message) => message switch
    {
        Message.VoteRequest vote =>
            disk.HardState == new HardState(vote.Term, vote.From) || disk.HardState.Term > vote.Term,
        Message.VoteResponse { Granted: true } vote =>
            disk.HardState == new HardState(vote.Term, vote.To) || disk.HardState.Term > vote.Term,
        Message.PreVoteResponse { Granted: true } vote =>
            PreVotesFor(vote.Term.Value, vote.To.Value).Contains(vote.From.Value),
        Message.AppendResponse { Accepted: true } answer =>
            disk.HardState.Term >= answer.Term && HoldsWhatLeaderHas(disk, answer),
        Message.SnapshotResponse { Wanted: false } answer =>
            disk.HardState.Term >= answer.Term && (disk.Holds(answer.Last) || !Leads(answer.To, answer.Term)),

        // Refusals rest on a term, a vote or a log that must not be forgotten; and a leader's term is durable.
        Message.VoteResponse or Message.PreVoteResponse or Message.AppendResponse or Message.SnapshotResponse
            or Message.HeartbeatRequest => disk.HardState.Term >= message.Term,
        Message.HeartbeatResponse or Message.PreVoteRequest => true,
        _ => throw new SimulatorException($"nobody says what {message} claims"),
    };

    // Who does not lead the term of an answer is only told of that term.
    private bool Leads(NodeId id, Term term) =>
        _leaders.TryGetValue(term.Value, out var leader) && _idOf[leader.Node] == id;

    private bool HoldsWhatLeaderHas(DurableLog disk, Message.AppendResponse answer)
    {
        if (answer.Index == LogIndex.Zero)
        {
            return true;
        }

        if (!_leaders.TryGetValue(answer.Term.Value, out var leader) || (int)answer.Index.Value > leader.Log.Last)
        {
            return false;
        }

        // A held answer may leave late, when a later leader has replaced the entry already; but never before that or
        // the entry itself is on the disk.
        return disk.Holds(new EntryId(new Term(leader.Log.TermAt((int)answer.Index.Value)), answer.Index))
            || (disk.HardState.Term > answer.Term && !disk.IsPrefixOf(leader.Log));
    }
}
