using Microsoft.Extensions.Logging;
using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Loads a data directory into the initial state of a Raft core and a state machine. It is synchronous and applies
/// nothing: committed entries after the snapshot go through the normal apply loop.
/// </summary>
internal static class NodeStarter
{
    /// <summary>The entry with which every cluster begins.</summary>
    internal static readonly EntryId FirstId = new(new Term(1), new LogIndex(1));

    /// <summary>Opens or makes the data directory and recovers what is in it.</summary>
    /// <exception cref="MemberStartException">The settings do not fit the directory.</exception>
    /// <exception cref="StorageException">The directory cannot be used; the message says why.</exception>
    public static Recovered Open(MemberOptions options, MemberSeams seams)
    {
        if (options.Validate() is { Count: > 0 } faults)
        {
            throw new MemberStartException(string.Join("; ", faults));
        }

        var directory = OpenDirectory(options, seams);
        try
        {
            var recovered = Recover(options, seams, directory);
            LogIgnoredList(options, seams, recovered);
            LogIgnoredWalDirectory(options, seams, directory);
            return recovered;
        }
        catch
        {
            directory.Dispose();
            throw;
        }
    }

    private static DataDirectory OpenDirectory(MemberOptions options, MemberSeams seams)
    {
        var path = options.DataDirectory;
        if (!DataDirectory.Exists(seams.Files, path))
        {
            return options.StartsUnconfigured ? MakeUnconfigured(options, seams) : Bootstrap(options, seams);
        }

        var directory = DataDirectory.OpenUnchanged(seams.Files, path);
        try
        {
            directory.RequireWalVolume();
            BootstrapAgainIfUnused(options, seams, directory);
            UnnamedRestore.Adopt(options, directory);
            RequireSameNameAndToken(options, directory);
            directory.ClaimWalVolume();
            RejectForcedSplit(options, directory);
            Migrate(options, seams, directory);
            return directory;
        }
        catch
        {
            directory.Dispose();
            throw;
        }
    }

    // Upgrades a directory that an older release wrote.
    private static void Migrate(MemberOptions options, MemberSeams seams, DataDirectory directory)
    {
        if (directory.NeedsMigration)
        {
            var logger = seams.Loggers.CreateLogger("Quorate.Node");
            logger.Migrating(directory.Path);
            directory.Migrate(options.Log);
            logger.Migrated(directory.Path, IdentityFile.Version);
        }
        else if (directory.Format < IdentityFile.FirstWithSegments && IsReadable(directory))
        {
            directory.UpgradeFormat();
        }
    }

    // A startup that fails on damage must leave an older directory to the release that wrote it.
    private static bool IsReadable(DataDirectory directory)
    {
        try
        {
            var (log, _, snapshots) = directory.Inspect();
            using var newest = snapshots.OpenNewest(static _ => { });
            RequireNoGap(log, newest?.Metadata, directory);
            return true;
        }
        catch (DamageException)
        {
            return false;
        }
    }

    private static DataDirectory MakeUnconfigured(MemberOptions options, MemberSeams seams)
    {
        var identity = new DirectoryIdentity(
            UInt128.Zero, DirectoryIdentity.NewMemberId(seams.Random), DirectoryIdentity.NewDirectoryId(seams.Random),
            options.Name);
        return Create(options, seams, identity, firstFrame: null);
    }

    private static DataDirectory Bootstrap(MemberOptions options, MemberSeams seams)
    {
        var (identity, members) = NewCluster(options, seams.Random);
        return Create(options, seams, identity, FirstEntry(members));
    }

    private static DataDirectory Create(
        MemberOptions options, MemberSeams seams, DirectoryIdentity identity, WalBatch? firstFrame)
    {
        var start = new DirectoryStart
        {
            Log = options.Log,
            FirstFrame = firstFrame,
            WalDirectory = options.WalDirectory,
            AllowsOtherFiles = options.AllowsOtherFiles,
        };
        return DataDirectory.Create(seams.Files, options.DataDirectory, identity, start);
    }

    // With two or more initial members, the cluster id and member ids are derived from the cluster token and the member
    // list. A single node picks random ids.
    internal static (DirectoryIdentity Identity, IReadOnlyList<MemberInfo> Members) NewCluster(
        MemberOptions options, IRandomSource random)
    {
        var directory = DirectoryIdentity.NewDirectoryId(random);
        if (options.InitialCluster.Count > 1)
        {
            var (cluster, members) = MemberList.FromStartList(options.InitialClusterToken, options.InitialCluster);
            var self = members.First(member => member.Name == options.Name).Id;
            var listed = new DirectoryIdentity(cluster, self, directory, options.Name)
            {
                Token = options.InitialClusterToken,
            };
            return (listed, members);
        }

        var lone = new DirectoryIdentity(
            DirectoryIdentity.NewClusterId(random), DirectoryIdentity.NewMemberId(random), directory, options.Name);
        var urls = options.InitialCluster.Count == 1 ? options.InitialCluster[0].PeerUrls : options.AdvertisePeerUrls;
        return (lone, [new MemberInfo(lone.Member, lone.Name, urls) { Directory = directory }]);
    }

    // Restarts an unfinished bootstrap if the operator has changed the cluster token or member list. The data directory
    // keeps its id, which peers may already have recorded. If the operator reverts the change, those peers therefore
    // still accept this member. That is safe: its log, term and vote are then the same as before.
    private static void BootstrapAgainIfUnused(MemberOptions options, MemberSeams seams, DataDirectory directory)
    {
        var old = directory.Identity;
        var bootstrapsFromList = options.InitialCluster.Count >= 2 && !options.StartsUnconfigured;
        var wasBootstrappedFromList = old.Token.Length > 0;
        if (!bootstrapsFromList || !wasBootstrappedFromList)
        {
            return;
        }

        // A name that the operator did not choose must not replace the stored one.
        if (options.NameIsAssumed && options.Name != old.Name)
        {
            return;
        }

        var hasSameFlags = MemberList.IsFrom(old.Cluster, options.InitialClusterToken, options.InitialCluster);
        if (hasSameFlags || !IsStillBootstrapping(directory))
        {
            return;
        }

        var (identity, members) = NewCluster(options, seams.Random);
        directory.Begin(
            identity with { Directory = old.Directory },
            new DirectoryStart { Log = options.Log, FirstFrame = FirstEntry(members) });
        var flag = old.Token == identity.Token ? "--initial-cluster" : "--initial-cluster-token";
        var logger = seams.Loggers.CreateLogger("Quorate.Node");
        logger.BootstrapsAgain(flag, directory.Path);
    }

    // Whether the directory holds exactly what Bootstrap wrote, and the member has not yet been in contact with every
    // peer. If the stored term is still 1, the member has neither voted nor received an entry from a leader. Returns
    // false if the directory cannot be read.
    private static bool IsStillBootstrapping(DataDirectory directory)
    {
        try
        {
            // A directory with a snapshot is past bootstrap. Check that before reading the log, which may be large and
            // which startup reads again later.
            if (directory.NeedsMigration || directory.LastHeld != EntryId.Zero
                || directory.ListSnapshots().Count > 0)
            {
                return false;
            }

            var log = directory.Inspect().Log;
            if (log is not { Install: null, Entries.Count: 1, Configs: [var first] } || log.Mark != FirstId)
            {
                return false;
            }

            var hasInitialTermAndVote = log.HardState == new HardState(FirstId.Term, NodeId.None);
            var otherVoters = first.Config.Voters.Length - 1;
            return hasInitialTermAndVote && directory.Peers.Count < otherVoters;
        }
        catch (StorageException)
        {
            // The normal startup path reports or repairs the damage.
            return false;
        }
    }

    // Throws if the configured member name or cluster token differs from the one in the data directory. The initial
    // member list is not compared, because members and addresses can change after bootstrap.
    private static void RequireSameNameAndToken(MemberOptions options, DataDirectory directory)
    {
        var identity = directory.Identity;
        if (!options.NameIsAssumed && !identity.IsNamed(options.Name))
        {
            throw new MemberStartException(
                $"{directory.Path} is the data directory of member \"{identity.Name}\", not \"{options.Name}\": start "
                + $"it with its original name, or use a different data directory");
        }

        if (options.InitialCluster.Count > 1 && identity.Token.Length > 0
            && identity.Token != options.InitialClusterToken)
        {
            throw new MemberStartException(
                $"{directory.Path} belongs to a cluster that was bootstrapped with the token \"{identity.Token}\", not "
                + $"\"{options.InitialClusterToken}\": start with --initial-cluster-token "
                + $"{TypedCommand.Word(identity.Token)}, or use a different --data-dir");
        }
    }

    // Allows etcd's --force-new-cluster only if it would remove no member from the latest stored configuration.
    private static void RejectForcedSplit(MemberOptions options, DataDirectory directory)
    {
        if (!options.ForcesNewCluster)
        {
            return;
        }

        var snapshot = directory.ListSnapshots().MaxBy(static one => one.ConfigIndex);
        var config = snapshot?.Config;
        if (directory.Inspect().Log.Configs is [.., var last]
            && (snapshot is null || last.Index >= snapshot.ConfigIndex))
        {
            config = last.Config;
        }

        if (config is not null && Roster.Of(config).Members.Any(member => member.Id != directory.Identity.Member))
        {
            throw new MemberStartException(
                $"--force-new-cluster would split {directory.Path} off from the other members of its cluster: remove "
                + "the flag. If the quorum is lost for good, see `quorate recover --help`");
        }
    }

    private static void LogIgnoredWalDirectory(MemberOptions options, MemberSeams seams, DataDirectory directory)
    {
        if (options is { WalDirectory: { } folder, InMemory: false } && !directory.HasWalIn(folder))
        {
            var logger = seams.Loggers.CreateLogger("Quorate.Node");
            logger.WalDirectoryIgnored(folder, directory.WalPath);
        }
    }

    // --initial-cluster applies only to a bootstrap. Logs when it does not describe the existing data directory.
    private static void LogIgnoredList(MemberOptions options, MemberSeams seams, Recovered recovered)
    {
        var path = recovered.Directory.Path;
        var identity = recovered.Directory.Identity;
        if (options.InitialCluster.Count < 2 || options.StartsUnconfigured || identity.IsUnconfigured)
        {
            return;
        }

        var logger = seams.Loggers.CreateLogger("Quorate.Node");
        if (identity.Token.Length == 0)
        {
            // --initial-cluster is ignored, because this directory was not bootstrapped from a member list. Warn if
            // this member is the only voter: it remains a separate cluster instead of forming one with the listed
            // nodes. A member of a larger cluster needs no warning: it joined that cluster or was restored with it.
            var group = recovered.First;
            var config = group.Log.Recovered.Configs is [.., var last] ? last.Config : group.Snapshot?.Config;
            if (config is { Voters.Length: 1 } && config.IsVoter(identity.Member))
            {
                logger.NoStartList(path);
            }
        }
        else if (!MemberList.IsFrom(identity.Cluster, options.InitialClusterToken, options.InitialCluster))
        {
            logger.OtherStartList(path);
        }
    }

    // Recovers the data directory. If the log is lost, a member with peers starts empty and gets its data from the
    // leader; see docs/raft/lost-log.md. A sole member cannot do that. A read error does not count as a lost log,
    // because it may be transient and affect all members at once.
    private static Recovered Recover(MemberOptions options, MemberSeams seams, DataDirectory directory)
    {
        try
        {
            return Read(options, seams, directory);
        }
        catch (DamageException damage) when (!damage.MayPass)
        {
            if (FindRemains(directory) is not { } left)
            {
                throw;
            }

            directory.AwaitPeer(left, damage, options.Log);
            return Read(options, seams, directory);
        }
    }

    // Returns what can still be read of a damaged log. Returns null if that fails, or if the member has no peer from
    // which it could get its data again.
    private static LogRemains? FindRemains(DataDirectory directory)
    {
        try
        {
            var left = directory.ReadRemains();
            var snapshot = directory.OpenSnapshotsUnchanged().List().FirstOrDefault();
            var config = snapshot is not null && snapshot.ConfigIndex > (left?.Config?.Index ?? LogIndex.Zero)
                ? snapshot.Config
                : left?.Config?.Config;
            var self = directory.Identity.Member;
            var hasPeers = config is null
                ? directory.Peers.Count > 0
                : config.Voters.Length > 1 || !config.IsVoter(self);
            return hasPeers ? left : null;
        }
        catch (StorageException)
        {
            // Ignore this error, so that the caller reports the original startup error, which is more informative.
            return null;
        }
    }

    private static Recovered Read(MemberOptions options, MemberSeams seams, DataDirectory directory)
    {
        WalRecovery? read = null;
        Wal? wal = null;
        CheckpointStore? store = null;
        StateMachine? machine = null;
        SnapshotMetadata? metadata = null;
        try
        {
            seams.RunBoth(
                () => read = directory.ReadLog(),
                () =>
                {
                    store = OpenCheckpoints(options, seams, directory);
                    var recovery = new StateRecovery(store, options.SnapshotStepBytes, seams.LoadProgress);
                    if (directory.Format >= IdentityFile.FirstWithSegments)
                    {
                        recovery.Migrate(seams.Loggers.CreateLogger("Quorate.Node"));
                    }

                    (machine, metadata) = recovery.Load();
                });
            RequireLogContinuesSnapshot(directory, read!.FirstGroup, store!.Snapshots, metadata);

            // The directory has passed all checks, so it may be changed now.
            store.Snapshots.RemoveUnfinished();
            directory.UpgradeFormat();
            wal = directory.OpenLog(options.Log, read);
            var log = wal.OpenGroup(GroupId.First);
            store.Snapshots.SetDamagedAside();
            return new Recovered(directory, wal, new RecoveredGroup(log, store, machine!, metadata)
            {
                LastHeld = directory.LastHeld,
                LastAuthChange = CatchUpTracker.FindLastAuthChange(log, new LogIndex(machine!.Applied.Index)),
            });
        }
        catch
        {
            machine?.Dispose();
            wal?.Dispose();
            throw;
        }
        finally
        {
            read?.Dispose();
        }
    }

    private static CheckpointStore OpenCheckpoints(MemberOptions options, MemberSeams seams, DataDirectory directory)
    {
        var plan = new MemoryPlan(options, seams.MemoryLimitBytes);
        var state = seams.State.WithSmallSegmentsBelow(plan.SmallSegmentBytes);
        return new(directory.OpenSnapshotsUnchanged(), state, plan.ValueCacheBytes, plan.SharedCacheBytes);
    }

    internal static ClusterConfig FirstConfig(IReadOnlyList<MemberInfo> members) =>
        new(members.Select(member => member.Id), attachment: new Roster(members, []).ToBytes());

    // Builds the first log entry (index 1, term 1): the configuration, which is identical on all initial members.
    internal static WalBatch FirstEntry(IReadOnlyList<MemberInfo> members) => ConfigFrame(FirstId, members);

    internal static WalBatch ConfigFrame(EntryId id, IReadOnlyList<MemberInfo> members)
    {
        var payload = FirstConfig(members).ToBytes();
        var record = new byte[EntryRecord.SizeOf(payload.Length)];
        var header = new EntryHeader(id, EntryKind.ConfigChange, ProposalId.None, record.Length);
        EntryRecord.Write(record, GroupId.First, header, payload);

        var batch = new WalBatch(GroupId.First);
        batch.Begin(new WriteId(1), new HardState(id.Term, NodeId.None));
        batch.Add(header, record);
        return batch;
    }

    /// <summary>Loads the newest intact snapshot, and checks that the log continues from it.</summary>
    /// <exception cref="DamageException">Entries between snapshot and log are lost.</exception>
    internal static (StateMachine Machine, SnapshotMetadata? Metadata) LoadState(
        DataDirectory directory, GroupLog log, SnapshotDirectory snapshots, StateMachineOptions stateOptions,
        int stepBytes)
    {
        var (machine, metadata) =
            new StateRecovery(new CheckpointStore(snapshots, stateOptions, valueCacheBytes: 0), stepBytes).Load();
        try
        {
            RequireLogContinuesSnapshot(directory, log.Recovered, snapshots, metadata);
            return (machine, metadata);
        }
        catch (DamageException)
        {
            machine.Dispose();
            throw;
        }
    }

    private static void RequireLogContinuesSnapshot(
        DataDirectory directory, WalRecovered log, SnapshotDirectory snapshots, SnapshotMetadata? loaded)
    {
        try
        {
            RequireNoGap(log, loaded, directory);
        }
        catch (DamageException) when (snapshots.Unreadable is { } unreadable)
        {
            // Entries seem to be missing before the start of the log, but they may be in the snapshot that could not be
            // read. Report the read error rather than data loss, because the read may succeed at the next startup.
            throw unreadable;
        }
    }

    /// <exception cref="DamageException">Entries between snapshot and log are lost.</exception>
    internal static void RequireNoGap(WalRecovered log, SnapshotMetadata? snapshot, DataDirectory directory)
    {
        var state = snapshot?.Last.Index ?? LogIndex.Zero;
        var needed = log.SnapshotNeeded;
        if (state < needed)
        {
            throw log.SkippedReadError ?? new DamageException(
                directory.SnapshotPath, 0,
                $"the newest valid snapshot ends at index {state}, but the log starts after index {needed}: the "
                + "entries in between are lost");
        }
    }

    /// <summary>The data directory, its WAL and the state of its first Raft group, after recovery.</summary>
    public sealed record Recovered(DataDirectory Directory, Wal Wal, RecoveredGroup First);
}
