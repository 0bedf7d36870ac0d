using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Simulator;

/// <content>Checks that a node persists state before it sends messages that depend on it.</content>
internal sealed partial class ClusterChecker
{
    /// <summary>Checks an outgoing frame against the sender's durable state.</summary>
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
                // Record the vote from the message, because it may never appear on disk: if one write covers both the
                // vote and a later term, only that term is stored. This is safe, since the later term also rules out
                // another vote in the earlier one.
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

    // docs/raft/durability.md lists the state that must be durable before each message.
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

        // A rejection depends on the sender's term, vote or log, which must be durable first. A leader's term must also
        // be durable before it sends a heartbeat.
        Message.VoteResponse or Message.PreVoteResponse or Message.AppendResponse or Message.SnapshotResponse
            or Message.HeartbeatRequest => disk.HardState.Term >= message.Term,
        Message.HeartbeatResponse or Message.PreVoteRequest => true,
        _ => throw new SimulatorException($"nobody says what {message} claims"),
    };

    // Whether the node is the leader of this term. A response acknowledges entries only if it is sent to the leader of
    // the response's term. Any other recipient reads only the term.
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

        // The acknowledged entry must be durable. However, a later leader may replace the entry while the response
        // waits for the disk. In that case, the replacement must be durable.
        return disk.Holds(new EntryId(new Term(leader.Log.TermAt((int)answer.Index.Value)), answer.Index))
            || (disk.HardState.Term > answer.Term && !disk.IsPrefixOf(leader.Log));
    }
}
