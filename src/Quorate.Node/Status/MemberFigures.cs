using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>What monitoring wants of a member beside its status. Gathered when it is asked for.</summary>
/// <param name="Peers">The talk with each other member.</param>
/// <param name="Store">Sizes of the store.</param>
/// <param name="Work">What apply has done to it.</param>
/// <param name="Leases">How many there are.</param>
/// <param name="Waiting">Proposals and linearizable reads of this member that are not answered yet.</param>
/// <param name="Watchers">All of them, and those that were not offered everything yet.</param>
public sealed record MemberFigures(
    IReadOnlyList<PeerFigures> Peers, StateMachineStats Store, AppliedWork Work, int Leases,
    (int Proposals, int Reads) Waiting, (int All, int Behind) Watchers)
{
    /// <summary>Leases granted, renewed, revoked and expired.</summary>
    internal LeaseCounters LeaseCounters { get; init; } = new();

    /// <summary>When the scrubber last finished verifying all values, in Unix seconds; 0 if it never has.</summary>
    internal long ScrubCompletedAt { get; init; }
}
