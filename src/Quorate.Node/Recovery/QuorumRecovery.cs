using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Makes a cluster of one from what a member has left when the quorum of its cluster is lost for good: all its entries,
/// a new cluster id, and a configuration of this member alone. One durable step; what was there is kept beside it.
/// </summary>
public static class QuorumRecovery
{
    /// <summary>Does what the plan says.</summary>
    /// <param name="directory">The plan's own directory, locked since it was surveyed.</param>
    /// <param name="plan">What was judged, and confirmed.</param>
    /// <param name="random">Where the new ids come from.</param>
    /// <param name="at">When it is, for the note.</param>
    /// <param name="program">The version of this program, for the note.</param>
    /// <param name="log">The settings of the new log.</param>
    /// <returns>What the new cluster begins with.</returns>
    /// <exception cref="RecoveryRefusedException">The log was written by a newer program.</exception>
    /// <exception cref="StorageException">A file cannot be read or written; the directory is the old one.</exception>
    public static RecoveredCluster Run(
        DataDirectory directory, RecoveryPlan plan, IRandomSource random, DateTimeOffset at, string program,
        WalOptions log)
    {
        ArgumentNullException.ThrowIfNull(directory);
        ArgumentNullException.ThrowIfNull(plan);
        using var machine = LogReplay.Load(directory, plan.Own.Last.Index);
        return Run(directory, plan, machine, random, at, program, log);
    }

    /// <summary>The same with a state that has been loaded up to the directory's last entry.</summary>
    internal static RecoveredCluster Run(
        DataDirectory directory, RecoveryPlan plan, StateMachine machine, IRandomSource random, DateTimeOffset at,
        string program, WalOptions log)
    {
        directory.Migrate(log);
        var identity = new DirectoryIdentity(
            DirectoryIdentity.NewClusterId(random), DirectoryIdentity.NewMemberId(random),
            DirectoryIdentity.NewDirectoryId(random), plan.Name)
        {
            Alias = directory.Identity.Alias,
        };
        var note = new RecoveryNote
        {
            At = at,
            Cluster = identity.Cluster,
            From = directory.Identity.Log,
            Last = plan.Own.Last,
            KnownCommitted = plan.KnownCommitted.Index,
            Doubts = plan.Doubts,
            Program = program,
        };
        var start = SnapshotStart.Of(machine, EntryBehind(plan.Own), ConfigOf(plan, identity), note);
        directory.Begin(identity, start with { Log = log });
        return new RecoveredCluster(identity, machine.CurrentRevision, machine.Stats.Keys);
    }

    // The new configuration is the entry behind the last one, in a term that nobody has used.
    private static EntryId EntryBehind(DirectorySurvey own) =>
        new((own.HardState.Term > own.Last.Term ? own.HardState.Term : own.Last.Term).Next, own.Last.Index.Next);

    private static ClusterConfig ConfigOf(RecoveryPlan plan, DirectoryIdentity identity)
    {
        var old = plan.Own.Roster;
        var urls = old.Find(plan.Own.Identity.Member)?.PeerUrls ?? [];
        var self = new MemberInfo(identity.Member, identity.Name, urls) { Directory = identity.Directory };
        var roster = new Roster([self], [.. old.Removed, .. old.Members.Select(member => member.Id)]);
        return new ClusterConfig([self.Id], attachment: roster.ToBytes());
    }
}

/// <summary>The cluster that a recovery or a restore has made.</summary>
/// <param name="Identity">The member whose directory was made.</param>
/// <param name="Revision">The revision of its store.</param>
/// <param name="Keys">Keys in it.</param>
public sealed record RecoveredCluster(DirectoryIdentity Identity, Revision Revision, long Keys);
