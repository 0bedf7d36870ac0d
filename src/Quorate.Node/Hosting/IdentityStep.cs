using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Changes the identity of an empty node with one durable update of its data directory, which starts a new log. The
/// member is stopped before the update and restarted afterwards. The nested records are the only subtypes.
/// </summary>
public abstract record IdentityStep
{
    private IdentityStep()
    {
    }

    /// <summary>Updates the directory atomically: a crash leaves either the old identity or the new one.</summary>
    /// <param name="directory">The directory; nothing else has it open.</param>
    /// <param name="random">Where new ids come from.</param>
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
    /// Repairs a corrupt member: keeps its identity, but sets aside its state and its log. No entry is lost, because a
    /// quorum of other members has already applied that whole log; see docs/raft/corruption.md.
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
