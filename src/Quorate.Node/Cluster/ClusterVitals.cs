using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Evaluates the health reports of all reachable members, without side effects; see docs/raft/corruption.md.
/// </summary>
/// <param name="config">The configuration that defines the quorum.</param>
/// <param name="all">The health reports, including this member's.</param>
internal sealed class ClusterVitals(ClusterConfig config, IReadOnlyList<Vitals> all)
{
    public IReadOnlyList<Vitals> All => all;

    /// <summary>Whether every quorum includes a member that is low on disk space.</summary>
    public bool LacksSpace => !IsQuorum(id => Of(id) is not { IsShortOfSpace: true });

    /// <summary>Whether a quorum is known to have enough disk space.</summary>
    public bool HasSpace => IsQuorum(id => Of(id) is { IsShortOfSpace: false });

    /// <summary>The most disk headroom that all members of a quorum have; <c>long.MaxValue</c> if unknown.</summary>
    /// <param name="trustsAbsent">Whether a member without a report counts as one with enough space.</param>
    public long FindDiskHeadroom(bool trustsAbsent) => all.Select(static vitals => vitals.DiskHeadroomBytes)
        .Append(long.MaxValue).OrderDescending().FirstOrDefault(
            bytes => IsQuorum(id => Of(id) is { } vitals ? vitals.DiskHeadroomBytes >= bytes : trustsAbsent),
            long.MaxValue);

    /// <summary>Whether a member belongs to the configuration.</summary>
    public bool Has(NodeId member) => config.Contains(member);

    /// <summary>A member's health report, or null if there is no recent one.</summary>
    public Vitals? Of(NodeId member) => all.FirstOrDefault(vitals => vitals.Member == member);

    /// <summary>
    /// Checks whether a quorum agrees on a hash that differs from this member's. Returns a description of the mismatch,
    /// or null.
    /// </summary>
    public string? FindOutvoted(Vitals own)
    {
        foreach (var (mark, other) in DifferencesOf(own))
        {
            if (IsQuorum(id => Of(id) is { } voter && mark.HashOf(voter) == other))
            {
                return $"its {mark} is {mark.Hash:x16}, but a majority has {other:x16}";
            }
        }

        return null;
    }

    /// <summary>
    /// Detects a hash mismatch in which it is unclear who is right, because no quorum of reachable members can agree on
    /// one hash. Returns a description of the mismatch, or null.
    /// </summary>
    public string? FindDeadlock(Vitals own)
    {
        // Whether a quorum could still agree on this hash. A voter that has not yet reported a hash for the same log
        // index or revision is assumed to agree.
        bool CanWin(Mark mark, ulong hash) =>
            IsQuorum(id => Of(id) is { IsCorrupt: false } voter && (mark.HashOf(voter) ?? hash) == hash);

        foreach (var (mark, other) in DifferencesOf(own))
        {
            if (!all.Any(vitals => mark.HashOf(vitals) is { } hash && CanWin(mark, hash)))
            {
                return $"the {mark} is {mark.Hash:x16} on this member and {other:x16} on another";
            }
        }

        return null;
    }

    /// <summary>Whether a member reports its hashes, and they match those of all other members.</summary>
    public bool HasMatchingHashes(NodeId member) =>
        Of(member) is { IsCorrupt: false, Entries.Newest: > 0 } vitals && !DifferencesOf(vitals).Any();

    /// <summary>Whether a member's hashes match those of the others, and it reports no missing values.</summary>
    public bool IsIntact(NodeId member) => HasMatchingHashes(member) && Of(member) is { IsMissingValues: false };

    /// <summary>Whether the other members include a quorum with matching hashes and no missing values.</summary>
    public bool HasIntactQuorumWithout(NodeId member) => IsQuorum(id => id != member && IsIntact(id));

    /// <summary>
    /// Whether this corrupt member may discard its data to repair itself: a quorum of other members must allow the
    /// repair and have applied the log up to <paramref name="last"/>.
    /// </summary>
    public bool AllowsRepair(EntryId last) =>
        IsQuorum(id => Of(id) is { AllowsRepair: true } voter && voter.Applied >= last);

    /// <summary>Whether the members that satisfy a condition are a quorum of a configuration.</summary>
    public static bool IsQuorum(ClusterConfig config, Func<NodeId, bool> counts) =>
        IsMajority(config.Voters, counts) && (!config.IsJoint || IsMajority(config.OutgoingVoters, counts));

    private static bool IsMajority(ReadOnlySpan<NodeId> voters, Func<NodeId, bool> counts)
    {
        var counted = 0;
        foreach (var voter in voters)
        {
            counted += counts(voter) ? 1 : 0;
        }

        return 2 * counted > voters.Length;
    }

    private bool IsQuorum(Func<NodeId, bool> counts) => IsQuorum(config, counts);

    private IEnumerable<(Mark Mark, ulong Other)> DifferencesOf(Vitals own)
    {
        var ofEntries = own.Entries.All().Select(static mark => new Mark(mark.Position, mark.Hash, Compact: null));
        var ofRecords = own.Records.All().Select(mark => new Mark(mark.Position, mark.Hash, own.CompactRevision));
        foreach (var mark in ofEntries.Concat(ofRecords))
        {
            foreach (var vitals in all)
            {
                if (mark.HashOf(vitals) is { } other && other != mark.Hash)
                {
                    yield return (mark, other);
                }
            }
        }
    }

    /// <summary>
    /// A hash that members compare. If <c>Compact</c> is null, it is the state hash at a log index. Otherwise it is the
    /// key-value hash up to a revision, comparable only between members with that compact revision.
    /// </summary>
    private sealed record Mark(ulong Position, ulong Hash, Revision? Compact)
    {
        public ulong? HashOf(Vitals vitals) =>
            Compact is null ? vitals.Entries.At(Position)
            : Compact == vitals.CompactRevision ? vitals.Records.At(Position)
            : null;

        public override string ToString() => Compact is null
            ? $"state hash at entry {Position}"
            : $"key-value hash up to revision {Position}";
    }
}
