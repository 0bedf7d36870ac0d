namespace Quorate.Client.Admin;

/// <summary>The busiest users, client addresses and key prefixes of a cluster.</summary>
public sealed class TopReport
{
    /// <summary>The length of the recent period that the totals cover.</summary>
    public int WindowSeconds { get; init; }

    /// <summary>The members, including those that did not respond.</summary>
    public IReadOnlyList<TopMember> Members { get => field ?? []; init; }

    /// <summary>The busiest authenticated users.</summary>
    public IReadOnlyList<TopRow> Users { get => field ?? []; init; }

    /// <summary>The busiest client addresses.</summary>
    public IReadOnlyList<TopRow> Addresses { get => field ?? []; init; }

    /// <summary>The busiest prefixes. The totals of a prefix include those of the prefixes below it.</summary>
    public IReadOnlyList<TopRow> Prefixes { get => field ?? []; init; }

    /// <summary>The largest of the prefixes that have a policy; null if the server is too old to report them.</summary>
    public IReadOnlyList<TopSpace>? Space { get; init; }
}
