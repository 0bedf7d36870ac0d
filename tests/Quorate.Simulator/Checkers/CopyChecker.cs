using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// Checks the invariant of docs/adr/0050-duplicate-processes.md: a peer accepts a copy of a member only if the copy has
/// all that the peer saw that member acknowledge, or commit as the leader. A copy that was rejected as a twin never
/// connects again. It works from the Raft messages on the network, not from the records that the nodes keep.
/// </summary>
internal sealed class CopyChecker(FaultTable table) : IFrameObserver
{
    // What each running member has seen on the disk of each other machine.
    private readonly Dictionary<(Member Witness, SimNode Of), EntryId> _seen = [];

    // How much of a commit index was on the leader's own disk when it first sent that index.
    private readonly Dictionary<EntryId, LogIndex> _durableCommits = [];

    public void OnSent(SimTransport from, SimTransport to, ReadOnlySpan<byte> body)
    {
        var kind = PeerFrame.KindOf(body);
        if (from.Machine is CopiedMachine { WasTwin: true } twin && kind == PeerFrameKind.Accept)
        {
            throw new CheckerException("Copy", $"a rejected copy of node {twin.Original.Number} connects again");
        }

        if (from.Machine is not SimNode { Member: { } sender } node)
        {
            return;
        }

        if (to.Machine is CopiedMachine copy && kind > PeerFrameKind.Refuse)
        {
            OnAccepted(copy, node, sender);
        }
        else if (to.Machine is CopiedMachine && IsRejectionAsOutdated(body))
        {
            table.Count(FaultKind.OutdatedCopyRejected);
        }

        var leads = sender.Core.Role.Role == RaftRole.Leader;
        if (leads && CommitOf(body) is { } commit && commit.Term == sender.Core.Term)
        {
            _durableCommits.TryAdd(commit, LogIndex.Min(commit.Index, sender.Core.Writes.Persisted));
        }
    }

    public void OnReceived(SimTransport from, SimTransport to, ReadOnlySpan<byte> body)
    {
        if (from.Machine is not SimNode sender || to.Machine is not SimNode { Member: { } witness })
        {
            return;
        }

        var durable = PeerCodec.PeekPromise(body);
        if (CommitOf(body) is { } commit && _durableCommits.TryGetValue(commit, out var index))
        {
            durable = new EntryId(commit.Term, index);
        }

        if (durable is { } seen && seen > _seen.GetValueOrDefault((witness, sender)))
        {
            _seen[(witness, sender)] = seen;
        }
    }

    private static bool IsRejectionAsOutdated(ReadOnlySpan<byte> body) =>
        PeerFrame.KindOf(body) == PeerFrameKind.Refuse && HandshakeRejection.TryRead(body, out var rejection)
        && rejection.Because == RefusedBecause.WentBack;

    private static EntryId? CommitOf(ReadOnlySpan<byte> body)
    {
        var carriesCommit = PeerFrame.KindOf(body) is PeerFrameKind.HeartbeatRequest or PeerFrameKind.CommitNews;
        if (!carriesCommit || !PeerCodec.TryDecode(body.ToArray(), out var frame))
        {
            return null;
        }

        return frame.Message switch
        {
            Message.HeartbeatRequest beat => new EntryId(beat.Term, beat.Commit),
            Message.CommitNews news => new EntryId(news.Term, news.Commit),
            _ => null,
        };
    }

    // A node sends other frames than those of the handshake only to a process that it has accepted.
    private void OnAccepted(CopiedMachine copy, SimNode node, Member witness)
    {
        var seen = _seen.GetValueOrDefault((witness, copy.Original));
        if (copy.Process.IsAlive && copy.Position < seen)
        {
            throw new CheckerException(
                "Copy",
                $"node {node.Number} accepts a copy of node {copy.Original.Number} at {copy.Position}, but has seen "
                + $"that member at {seen}");
        }

        copy.Accepted?.Invoke();
    }
}
