using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Creates a member's data directory for a new cluster from a backup. Members restored from the same state with the
/// same member list form one cluster, without having to communicate.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class BackupRestore
{
    /// <summary>Creates the directory. It becomes a valid data directory only once all of it is durable.</summary>
    /// <param name="state">The cluster's initial state.</param>
    /// <param name="member">Validated settings with the name, data directory, initial members and token.</param>
    /// <param name="files">The file system.</param>
    /// <param name="random">Where new ids come from.</param>
    /// <exception cref="StateFormatException">
    /// The state violates an invariant of the store. Nothing was written.
    /// </exception>
    /// <exception cref="StorageException">The directory is not empty, or cannot be written.</exception>
    public static RecoveredCluster Run(StateImport state, MemberOptions member, IFileSystem files, IRandomSource random)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(member);

        // The backup is read twice. This first pass validates its history before any file is written. The second pass
        // copies the values into the new directory.
        using var machine = state.LoadWithoutValues();
        var (identity, members) = NodeStarter.NewCluster(member, random);

        // Do not record the cluster token, so that the member can start with its usual flags even if the restore used a
        // different token.
        identity = identity with { Cluster = MemberList.WithState(identity.Cluster, state), Token = "" };
        var start = SnapshotStart.Of(machine, NodeStarter.FirstId, NodeStarter.FirstConfig(members), note: null, state);
        start = start with { WalDirectory = member.WalDirectory, AllowsOtherFiles = member.AllowsOtherFiles };
        DataDirectory.Create(files, member.DataDirectory, identity, start).Dispose();
        return new RecoveredCluster(identity, machine.CurrentRevision, machine.Stats.Keys);
    }
}
