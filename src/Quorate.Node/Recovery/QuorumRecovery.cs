using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Turns a surviving member into a single-node cluster after a permanent loss of quorum. It keeps all of its entries,
/// and gets a new cluster id and a configuration with only itself. The change is atomic, and the old files are
/// retained.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class QuorumRecovery
{
    /// <summary>Executes a recovery plan.</summary>
    /// <param name="directory">The directory to recover. It must have stayed locked ever since its inspection.</param>
    /// <param name="plan">The validated and confirmed plan.</param>
    /// <param name="random">Where the new ids come from.</param>
    /// <param name="at">The current time, which is saved in the record of this recovery.</param>
    /// <param name="program">The version of this program, which is saved in the record of this recovery.</param>
    /// <param name="log">The settings of the new log.</param>
    /// <returns>A summary of the new cluster.</returns>
    /// <exception cref="RecoveryRefusedException">The log was written by a newer program.</exception>
    /// <exception cref="StorageException">
    /// A file cannot be read or written; the directory keeps its old state.
    /// </exception>
    public static RecoveredCluster Run(
        DataDirectory directory, RecoveryPlan plan, IRandomSource random, DateTimeOffset at, string program,
        WalOptions log)
    {
        ArgumentNullException.ThrowIfNull(directory);
        ArgumentNullException.ThrowIfNull(plan);
        using var machine = LogReplay.Load(directory, plan.Own.Last.Index);
        return Run(directory, plan, machine, random, at, program, log);
    }

    /// <summary>
    /// Executes a recovery plan. <c>machine</c> must already have applied every log entry in the directory.
    /// </summary>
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
        var start = SnapshotStart.Of(machine, NextEntryId(plan.Own), ConfigOf(plan, identity), note);
        directory.Begin(identity, start with { Log = log });
        return new RecoveredCluster(identity, machine.CurrentRevision, machine.Stats.Keys);
    }

    // Returns the id for the new configuration entry: the next index, in a term higher than any this member has seen.
    private static EntryId NextEntryId(DirectorySurvey own) =>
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

/// <summary>The new cluster that a quorum recovery or a restore created.</summary>
/// <param name="Identity">The identity of the new member's data directory.</param>
/// <param name="Revision">The revision of its store.</param>
/// <param name="Keys">The number of keys in its store.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RecoveredCluster(DirectoryIdentity Identity, Revision Revision, long Keys);
