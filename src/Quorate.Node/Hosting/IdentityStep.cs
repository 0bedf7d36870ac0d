using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// An operation that restarts a node with a new log, usually under a new identity, for example to join a cluster. It is
/// one durable update of the data directory, made while the member is stopped. The nested records are the only
/// subtypes.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record IdentityStep
{
    private IdentityStep()
    {
    }

    /// <summary>Updates the directory atomically: a crash leaves either the old identity or the new one.</summary>
    /// <param name="directory">The data directory, which must not be in use.</param>
    /// <param name="random">Generates the new ids.</param>
    /// <param name="log">The settings of the new log.</param>
    /// <exception cref="StorageException">The disk failed.</exception>
    public abstract void Apply(DataDirectory directory, IRandomSource random, WalOptions log);

    /// <summary>Joins a cluster with the identity given in its invitation.</summary>
    public sealed record Follow(Invitation Invitation) : IdentityStep
    {
        /// <inheritdoc/>
        public override void Apply(DataDirectory directory, IRandomSource random, WalOptions log)
        {
            ArgumentNullException.ThrowIfNull(directory);
            var name = Invitation.Name.Length > 0 ? Invitation.Name : directory.Identity.Name;
            directory.TakeOver(Invitation.Cluster, Invitation.Member, name, log);
        }
    }

    /// <summary>Becomes a single-node cluster with this name and these URLs.</summary>
    public sealed record BeginCluster(string Name, IReadOnlyList<string> PeerUrls) : IdentityStep
    {
        /// <inheritdoc/>
        public override void Apply(DataDirectory directory, IRandomSource random, WalOptions log)
        {
            ArgumentNullException.ThrowIfNull(directory);
            var identity = directory.Identity.TakenOver(
                DirectoryIdentity.NewClusterId(random), DirectoryIdentity.NewMemberId(random), Name);
            var self = new MemberInfo(identity.Member, Name, PeerUrls) { Directory = identity.Directory };
            directory.Begin(identity, new DirectoryStart { Log = log, FirstFrame = NodeStarter.FirstEntry([self]) });
        }
    }

    /// <summary>Resets the node so that it belongs to no cluster, and gives it new ids.</summary>
    public sealed record LeaveAll : IdentityStep
    {
        /// <inheritdoc/>
        public override void Apply(DataDirectory directory, IRandomSource random, WalOptions log)
        {
            ArgumentNullException.ThrowIfNull(directory);
            directory.Reset(random, log);
        }
    }

    /// <summary>
    /// Repairs a corrupt member by setting aside its state and its log. The member keeps its identity. This step runs
    /// only after a quorum of other members has applied that whole log, so no entry is lost; see
    /// docs/raft/corruption.md.
    /// </summary>
    public sealed record Repair(string Finding) : IdentityStep
    {
        /// <inheritdoc/>
        public override void Apply(DataDirectory directory, IRandomSource random, WalOptions log)
        {
            ArgumentNullException.ThrowIfNull(directory);
            WalRecovered held;
            using (var wal = directory.OpenLog(log))
            {
                held = wal.OpenGroup(GroupId.First).Recovered;
            }

            directory.BeginAgain(
                new LogRemains(held.HardState, held.Mark, Config: null),
                new DamageException(directory.SnapshotPath, 0, $"this member's state was corrupt: {Finding}"),
                log);
        }
    }
}
