using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>A plan for recovering from a lost quorum, based on all inspected directories.</summary>
/// <remarks>
/// Invariants: the directory to recover has every entry that any inspected directory knows to be committed. Among the
/// directories that do, its log is the most up to date, by term and then index. Being up to date alone is not enough: a
/// leader of a later term may have written uncommitted entries where another log holds committed ones (thesis 3.6.2).
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RecoveryPlan
{
    private readonly IReadOnlyList<DirectorySurvey> _all;

    private RecoveryPlan(DirectorySurvey own, IReadOnlyList<DirectorySurvey> others)
    {
        Own = own;
        Others = others;
        _all = [own, .. others];
        KnownCommitted = NewestCommitted(_all);
        Name = own.Identity.Name;
        NotSurveyed = [.. own.Roster.Members.Where(member => !IsSurveyed(member.Id))];
        HasMajority = CountsMajority(own.Config.Config.Voters)
            && (!own.Config.Config.IsJoint || CountsMajority(own.Config.Config.OutgoingVoters));
        Doubts = [.. ComputeDoubts()];
    }

    /// <summary>The directory to recover.</summary>
    public DirectorySurvey Own { get; }

    /// <summary>The other inspected directories.</summary>
    public IReadOnlyList<DirectorySurvey> Others { get; }

    /// <summary>The name of the recovered member.</summary>
    public string Name { get; }

    /// <summary>The last entry that any inspected directory knows to be committed. <see cref="Own"/> has it.</summary>
    public EntryId KnownCommitted { get; }

    /// <summary>Members of the last configuration whose directories were not inspected.</summary>
    public IReadOnlyList<MemberInfo> NotSurveyed { get; }

    /// <summary>
    /// Whether a majority of the voters have an inspected directory that can be trusted to hold every entry that the
    /// voter acknowledged. If so, no acknowledged write is lost, unless a directory is an undetected old copy.
    /// </summary>
    public bool HasMajority { get; }

    /// <summary>One sentence for each possible loss or uncertainty.</summary>
    public IReadOnlyList<string> Doubts { get; private set; }

    /// <summary>Checks that <paramref name="own"/> is the right directory to recover, and returns the plan.</summary>
    /// <exception cref="RecoveryRefusedException">The directory must not be recovered.</exception>
    public static RecoveryPlan Judge(DirectorySurvey own, IReadOnlyList<DirectorySurvey> others)
    {
        ArgumentNullException.ThrowIfNull(own);
        ArgumentNullException.ThrowIfNull(others);
        RequireMember(own);
        foreach (var other in others)
        {
            RequireSameCluster(own, other);
        }

        RequireMostUpToDate(own, [own, .. others]);

        // The only voter of a cluster cannot lose quorum, so it needs no recovery. The exception is a member that lost
        // its log and is still catching up: it may appear to be the only voter because its configuration is outdated.
        var config = own.Config.Config;
        var isOnlyVoter = !config.IsJoint && config.Voters is [var only] && only == own.Identity.Member;
        var isCatchingUp = own.LastHeld > own.Last;
        Require(
            !isOnlyVoter || isCatchingUp,
            $"{own.Path} belongs to the only voter of its cluster, so quorum is not lost: start it normally");
        return new RecoveryPlan(own, others);
    }

    /// <summary>Adds the possible losses that were found while verifying the stored values.</summary>
    internal void AddDoubts(IEnumerable<string> doubts) => Doubts = [.. Doubts, .. doubts];

    /// <summary>
    /// Whether the given directory counts toward the majority: the log being recovered is known to be at least as up to
    /// date as every entry that the directory's member acknowledged.
    /// </summary>
    internal bool IsTrusted(DirectorySurvey survey) => ExplainWhyUntrusted(survey) is null;

    private static void RequireMember(DirectorySurvey own)
    {
        Require(
            !own.Identity.IsUnconfigured,
            $"{own.Path} does not belong to a cluster, so there is nothing to recover: specify a member's data "
            + "directory");
        Require(
            own.Last.Index > LogIndex.Zero && own.Config.Config.Voters.Length > 0,
            own.LastHeld > own.Last
                ? $"{own.Path} lost its log to disk damage and is still empty: specify another member's data directory"
                : $"{own.Path} has no log entries, so there is nothing to recover: specify another member's data "
                    + "directory");
    }

    private static void RequireSameCluster(DirectorySurvey own, DirectorySurvey other) => Require(
        other.Identity.Cluster == own.Identity.Cluster,
        other.Identity.IsUnconfigured
            ? $"{other.Path} does not belong to a cluster: leave it out"
            : $"{other.Path} belongs to cluster {other.Identity.Cluster:x32}, but {own.Path} belongs to cluster "
                + $"{own.Identity.Cluster:x32}: logs of different clusters cannot be compared, so leave it out");

    // Throws unless `own` has the most up-to-date log among those that have the newest committed entry.
    private static void RequireMostUpToDate(DirectorySurvey own, IReadOnlyList<DirectorySurvey> all)
    {
        var committed = NewestCommitted(all);
        var furthest = own.HoldsCommitted(committed) ? own : null;
        foreach (var other in all.Where(survey => survey.HoldsCommitted(committed)))
        {
            if (furthest is null || other.Last > furthest.Last)
            {
                furthest = other;
            }
        }

        Require(
            furthest is not null,
            $"none of the directories contains entry {committed}, which is known to be committed");
        var flags = $"--data-dir {TypedCommand.Word(furthest!.Path)}" + string.Concat(
            all.Where(survey => survey != furthest).Select(survey => $" --survey {TypedCommand.Word(survey.Path)}"));
        Require(
            furthest == own,
            own.HoldsCommitted(committed)
                ? $"{furthest.Path} (\"{furthest.Identity.Name}\") is more up to date: its log ends at "
                    + $"{furthest.Last}, while the log of {own.Path} ends at {own.Last}. Recover from it instead: "
                    + flags
                : $"{own.Path} is missing entry {committed}, which is known to be committed. Recover from the "
                    + $"directory that has it: {flags}");
    }

    private static EntryId NewestCommitted(IReadOnlyList<DirectorySurvey> all) =>
        all.Select(survey => survey.Committed).MaxBy(entry => entry.Index);

    private static void Require(bool condition, string fault)
    {
        if (!condition)
        {
            throw new RecoveryRefusedException(fault);
        }
    }

    private bool IsSurveyed(NodeId member) =>
        _all.Any(survey => survey.Identity.Member == member && !HasOtherDirectoryId(survey));

    // Whether this directory's id differs from the one that the cluster recorded for the same member. If so, the
    // member's original directory was wiped, and this one lacks its data.
    private bool HasOtherDirectoryId(DirectorySurvey survey)
    {
        var member = survey.Identity.Member;
        var directory = survey.Identity.Directory;
        return (Own.Roster.Find(member) is { } known && known.Directory != UInt128.Zero && known.Directory != directory)
            || _all.Any(other => other.Peers.Any(note => note.Member == member && note.Directory != directory));
    }

    // Returns why this directory does not count toward the majority, or null if it does. It counts if it proves that
    // its member would vote for the log being recovered. As in an election, a log that a majority would vote for has
    // every committed entry.
    private string? ExplainWhyUntrusted(DirectorySurvey survey)
    {
        var path = survey.Path;
        var name = survey.Identity.Name;
        if (HasOtherDirectoryId(survey))
        {
            return $"{path} is not the data directory that the cluster recorded for \"{name}\" and may have been wiped";
        }

        // A torn last write may really be an acknowledged write that was damaged later, so the directory cannot be
        // trusted. The exception is when the log being recovered ends in a term after the directory's current term.
        // That log is then more up to date than anything that the torn write held.
        var reason = survey switch
        {
            _ when survey.LastHeld > Own.Last =>
                $"{path} lost its log to damage and has not caught up, so it may have acknowledged later entries",
            { HasTornTail: true } when survey.HardState.Term >= Own.Last.Term =>
                $"the last write to {path} is incomplete or damaged, and may have been acknowledged",
            { HasWalGap: true } => $"a WAL file of {path} is missing, and may have held acknowledged entries",
            { IsLogBehindSnapshot: true } => $"the WAL of {path} ends before its snapshot, and may be an old copy",

            // A more up-to-date log was passed over only because it lacks a committed entry.
            _ when survey.Last > Own.Last => $"{path} contains entries from a later term, which will be discarded",
            _ when IsUnconfirmedBootstrap(survey) =>
                $"{path} contains only the initial configuration and may have been wiped and bootstrapped again",
            _ when LacksCommitted(survey.Identity.Member) && TooManyLackCommitted() =>
                $"{path} may be an old copy: a majority acknowledged entry {KnownCommitted}, but too few directories "
                    + "contain it",
            _ => null,
        };
        return reason is null ? null : $"{reason}; it does not count towards the majority";
    }

    // Whether the directory may have been wiped and then bootstrapped or restored again. That would keep its cluster
    // and member ids, but change its directory id. A wipe is therefore ruled out only if another directory that took
    // part in the cluster has recorded this directory id for the member.
    private bool IsUnconfirmedBootstrap(DirectorySurvey survey)
    {
        var self = new PeerNote(survey.Identity.Member, survey.Identity.Directory);
        var isBootstrappedOrRestored = survey.Identity.Token.Length > 0 || survey.Snapshots.Count > 0;
        if (!isBootstrappedOrRestored || survey.Last > NodeStarter.FirstId)
        {
            return false;
        }

        var isConfirmed = Own.Roster.Find(self.Member)?.Directory == self.Directory
            || _all.Any(other => other.Last > NodeStarter.FirstId && other.Peers.Contains(self));
        return !isConfirmed;
    }

    // Whether the last known committed entry is missing from every inspected directory of this member. False if a lost
    // log or a torn write could explain the missing entry.
    private bool LacksCommitted(NodeId member)
    {
        var copies = _all.Where(survey => survey.Identity.Member == member && !HasOtherDirectoryId(survey)).ToList();
        return copies.Count > 0 && copies.TrueForAll(survey =>
            !survey.HoldsCommitted(KnownCommitted) && survey.LastHeld < KnownCommitted && !survey.HasTornTail);
    }

    // Whether at least half of the voters lack the last known committed entry, although it was committed under the
    // current configuration. A majority must have stored that entry, so some directories may be old copies.
    private bool TooManyLackCommitted()
    {
        var voters = Own.Config.Config.Voters.ToArray();
        return KnownCommitted.Index >= Own.Config.Index
            && voters.Count(voter => !LacksCommitted(voter)) <= voters.Length / 2;
    }

    private bool CountsMajority(ReadOnlySpan<NodeId> voters) =>
        voters.ToArray().Count(voter => _all.Any(survey => survey.Identity.Member == voter && IsTrusted(survey)))
        > voters.Length / 2;

    // Lists the warnings for the operator: why the recovered log may lack acknowledged writes, or keep failed ones.
    private IEnumerable<string> ComputeDoubts()
    {
        foreach (var member in NotSurveyed.Where(member => !member.IsAnnounced))
        {
            yield return $"{RoleOf(member.Id)} {member} was not surveyed";
        }

        foreach (var reason in _all.Select(ExplainWhyUntrusted).OfType<string>())
        {
            yield return reason;
        }

        if (!HasMajority)
        {
            yield return $"any writes acknowledged after entry {Own.Last} are lost";
        }

        if (Own.Last.Index > KnownCommitted.Index)
        {
            var first = KnownCommitted.Index.Next;
            var which = first == Own.Last.Index ? $"entry {first} is" : $"entries {first} to {Own.Last.Index} are";
            yield return $"{which} kept but not known to be committed: this may include writes that were never "
                + "acknowledged or were reported as failed";
        }

        if (Own.Config.Index > KnownCommitted.Index)
        {
            yield return $"the membership change at entry {Own.Config.Index} is not known to be committed";
        }

        if (!Own.Config.Config.Contains(Own.Identity.Member))
        {
            yield return $"\"{Name}\" is not a member as of entry {Own.Config.Index}: later writes are not in its log";
        }
        else if (Own.Config.Config.IsLearner(Own.Identity.Member))
        {
            yield return $"\"{Name}\" is a learner and may lag behind the voters";
        }
    }

    private string RoleOf(NodeId id) => Own.Config.Config.IsVoter(id) ? "voter" : "learner";
}
