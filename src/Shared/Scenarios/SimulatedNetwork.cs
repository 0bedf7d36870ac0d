using Quorate.Raft;

namespace Shared;

/// <summary>A message in flight.</summary>
/// <param name="Id">Counts the messages of a scenario from 1.</param>
/// <param name="Message">The message.</param>
/// <param name="SentAt">The tick at which it was sent.</param>
/// <param name="IsSnapshotData">Whether it stands for the transfer of the snapshot that the message offers.</param>
internal sealed record Packet(int Id, Message Message, int SentAt, bool IsSnapshotData)
{
    /// <summary>How long a message takes unless it is delayed.</summary>
    public const int TravelTicks = 2;

    /// <summary>The tick at which the scenario's clock delivers it.</summary>
    public int DueAt { get; set; } = SentAt + (IsSnapshotData ? 3 * TravelTicks : TravelTicks);
}

/// <summary>The messages in flight between the members of a scenario, and the links that are cut.</summary>
internal sealed class SimulatedNetwork
{
    private const int PacketsMax = 500;

    private static readonly string[] Kinds =
    [
        nameof(Message.VoteRequest), nameof(Message.VoteResponse), nameof(Message.PreVoteRequest),
        nameof(Message.PreVoteResponse), nameof(Message.AppendRequest), nameof(Message.AppendResponse),
        nameof(Message.HeartbeatRequest), nameof(Message.HeartbeatResponse), nameof(Message.CommitNews),
        nameof(Message.SnapshotRequest), nameof(Message.SnapshotResponse), nameof(Message.TimeoutNow),
        nameof(Message.TransferRequest), nameof(Message.ForwardedProposals), nameof(Message.ProposalsRefused),
        nameof(Message.ReadIndexRequest), nameof(Message.ReadIndexResponse),
    ];

    private int _sent;

    public List<Packet> Packets { get; } = [];

    public SortedSet<(int From, int To)> Cuts { get; } = [];

    public void Send(Message message, int now, bool isSnapshotData = false) => Packets.Add(Packets.Count < PacketsMax
        ? new Packet(++_sent, message, now, isSnapshotData)
        : throw new ScenarioException($"more than {PacketsMax} messages are in flight; deliver or drop some"));

    public bool IsCut(NodeId from, NodeId to) => Cuts.Contains(((int)from.Value, (int)to.Value));

    /// <summary>Cuts or heals links: <c>1-2</c> both ways, and <c>1>2</c> one way. No link heals all.</summary>
    public void SetLinks(string[] links, bool isCut, int members)
    {
        if (links.Length == 0)
        {
            Cuts.Clear();
        }

        foreach (var link in links)
        {
            var ends = link.Split(['-', '>'], StringSplitOptions.RemoveEmptyEntries);
            if (ends.Length != 2)
            {
                throw new ScenarioException($"{ScenarioSyntax.Quote(link)} is not a link such as 1-2 or 1>2");
            }

            var (from, to) = (ScenarioSyntax.Node(ends[0], members), ScenarioSyntax.Node(ends[1], members));
            Set((from, to));
            if (!link.Contains('>'))
            {
                Set((to, from));
            }
        }

        void Set((int From, int To) link) => _ = isCut ? Cuts.Add(link) : Cuts.Remove(link);
    }

    /// <summary>The packets that match all filters: a link (<c>1->*</c>), a type or an id (<c>m7</c>).</summary>
    public Packet[] Select(string[] filters, int members)
    {
        Packet[] selected = [.. Packets];
        foreach (var filter in filters)
        {
            selected = Array.FindAll(selected, Parse(filter, members));
        }

        return selected;
    }

    private Predicate<Packet> Parse(string filter, int members)
    {
        if (filter.Split("->") is [var sender, var receiver])
        {
            var (from, to) = (End(sender), End(receiver));
            return packet => (from is null || from == packet.Message.From) && (to is null || to == packet.Message.To);
        }

        if (Kinds.Contains(filter))
        {
            return packet => packet.Message.GetType().Name == filter;
        }

        var named = Packets.Find(packet => filter == $"m{packet.Id}") ?? throw new ScenarioException(
            $"{ScenarioSyntax.Quote(filter)} is not a link such as 1->2, a message type, or a message in flight");
        return packet => packet.Id == named.Id;

        NodeId? End(string word) => word == "*" ? null : new NodeId((ulong)ScenarioSyntax.Node(word, members));
    }
}
