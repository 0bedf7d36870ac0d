namespace Quorate.Raft;

/// <summary>
/// Detects forwarded proposals that the network has duplicated, so that each is processed only once. It keeps in memory
/// the highest sequence number seen from each sender. A sender is one run of a member's process, identified by the
/// member id and its boot nonce.
/// </summary>
/// <remarks>
/// Beyond <see cref="BootsMax"/> senders, the least recently seen one is forgotten. To be processed twice, a message
/// would have to stay in transit during a thousand member restarts, but messages do not outlive their connection.
/// </remarks>
internal sealed class ForwardMemory
{
    public const int BootsMax = 1024;

    private readonly List<Boot> _boots = [];
    private ulong _uses;

    /// <summary>
    /// Returns how many proposals at the start of an ascending batch are duplicates, and marks the rest as seen.
    /// </summary>
    public int CountSeenAndRecord(IReadOnlyList<ProposalHeader> batch)
    {
        var at = FindOrAdd(batch[0].Id);
        var boot = _boots[at];
        var seen = 0;
        while (seen < batch.Count && batch[seen].Id.Sequence <= boot.Highest)
        {
            seen++;
        }

        var highest = Math.Max(boot.Highest, batch[batch.Count - 1].Id.Sequence);
        _boots[at] = boot with { Highest = highest, UsedAt = ++_uses };
        return seen;
    }

    private int FindOrAdd(ProposalId id)
    {
        var wanted = new Boot(id.Member, id.BootNonce, 0, 0);
        var at = _boots.BinarySearch(wanted, Boot.ByIdentity);
        if (at >= 0)
        {
            return at;
        }

        if (_boots.Count == BootsMax)
        {
            ForgetOldest();
            at = _boots.BinarySearch(wanted, Boot.ByIdentity);
        }

        _boots.Insert(~at, wanted);
        return ~at;
    }

    private void ForgetOldest()
    {
        var oldest = 0;
        for (var i = 1; i < _boots.Count; i++)
        {
            oldest = _boots[i].UsedAt < _boots[oldest].UsedAt ? i : oldest;
        }

        _boots.RemoveAt(oldest);
    }

    private readonly record struct Boot(NodeId Member, ulong Nonce, ulong Highest, ulong UsedAt)
    {
        public static readonly IComparer<Boot> ByIdentity = Comparer<Boot>.Create((left, right) =>
            left.Member != right.Member ? left.Member.CompareTo(right.Member) : left.Nonce.CompareTo(right.Nonce));
    }
}
