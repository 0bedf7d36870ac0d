using Quorate.Raft;
using Shared;

namespace Quorate.Cli.Learn;

/// <summary>Puts the fields of a message into the words of its sender.</summary>
internal static class MessageViews
{
    private const int EntriesListedMax = 5;

    public static MessageView Of(Packet packet, ClientRequests clients) => packet.Message switch
    {
        Message.PreVoteRequest m => new(
            "pre-vote", null, $"Would you vote for me in term {m.Term}? My log ends with {Name(m.Last)}."),
        Message.PreVoteResponse m => new(
            "pre-vote", m.Granted, m.Granted ? $"I would vote for you in term {m.Term}." : "I would not vote for you."),
        Message.VoteRequest m => new("vote", null, $"Vote for me in term {m.Term}. My log ends with {Name(m.Last)}."),
        Message.VoteResponse m => new(
            "vote", m.Granted, m.Granted ? $"You have my vote in term {m.Term}." : "You do not get my vote."),
        Message.AppendRequest m => new(
            "append", null,
            $"If you have {Name(m.Previous)}, append {List(m.Entries, clients)}. You can commit up to {m.Commit}."),
        Message.AppendResponse { Accepted: true } m => new(
            "append", true, $"My log matches yours up to entry {m.Index}, and that much is on my disk."),
        Message.AppendResponse m => new(
            "append", false,
            m.Conflict == EntryId.Zero
                ? $"I reject your entries after {m.Index}. I am in term {m.Term}."
                : $"I do not have your entry {m.Index}. Our logs may match at {Name(m.Conflict)}."),
        Message.HeartbeatRequest m => new(
            "heartbeat", null, $"I am still the leader of term {m.Term}. You can commit up to {m.Commit}."),
        Message.HeartbeatResponse m => new(
            "heartbeat", true, $"I am in term {m.Term}, and I have received your log up to entry {m.Received}."),
        Message.CommitNews m => new("commit", null, $"The entries up to {m.Commit} are committed. Apply them."),
        Message.SnapshotRequest m when packet.IsSnapshotData => new(
            "snapshot", null, $"Here is the whole state machine, as of {Name(m.Metadata.Last)}."),
        Message.SnapshotRequest m => new(
            "offer", null, $"I have deleted entries that you need. Do you want a snapshot of {Name(m.Metadata.Last)}?"),
        Message.SnapshotResponse m => new("offer", m.Wanted, m.Wanted ? "Send the snapshot." : "I do not need it."),
        Message.ForwardedProposals => new("forward", null, "A client sent me a write. Append it to your log."),
        Message.ProposalsRefused => new("forward", false, "I did not append the write that you forwarded."),
        Message.ReadIndexRequest => new("read", null, "A client wants to read. What must I have applied first?"),
        Message.ReadIndexResponse { Refused: null } m => new("read", true, $"Respond once you have applied {m.Index}."),
        Message.ReadIndexResponse => new("read", false, "I cannot confirm your read."),
        Message.TimeoutNow => new("transfer", null, "Start an election now, and take over from me."),
        _ => new("transfer", null, "Hand the leadership over to me."),
    };

    /// <summary>The name in the Raft paper or thesis. They have none for the last three kinds.</summary>
    public static string PaperNameOf(Message message) => message switch
    {
        Message.PreVoteRequest or Message.PreVoteResponse => "PreVote",
        Message.VoteRequest or Message.VoteResponse => "RequestVote",
        Message.AppendRequest or Message.AppendResponse => "AppendEntries",
        Message.HeartbeatRequest or Message.HeartbeatResponse => "Heartbeat",
        Message.SnapshotRequest or Message.SnapshotResponse => "InstallSnapshot",
        Message.ReadIndexRequest or Message.ReadIndexResponse => "ReadIndex",
        Message.TimeoutNow => "TimeoutNow",
        Message.CommitNews => "Commit",
        Message.ForwardedProposals or Message.ProposalsRefused => "Forward",
        _ => "Transfer",
    };

    private static string Name(EntryId id) => $"entry {id.Index} of term {id.Term}";

    private static string List(IReadOnlyList<EntryHeader> entries, ClientRequests clients) => entries.Count switch
    {
        0 => "nothing",
        > EntriesListedMax => $"{entries.Count} entries, up to {Name(entries[^1].Id)}",
        _ => string.Join(
            ", ", entries.Select(one => Name(one.Id) + (clients.LabelOf(one) is [_, ..] label ? $" ({label})" : ""))),
    };
}
