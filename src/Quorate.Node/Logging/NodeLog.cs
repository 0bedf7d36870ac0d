using Microsoft.Extensions.Logging;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>Every log message of the node's loops, in one place. Event ids are never reused.</summary>
internal static partial class NodeLog
{
    private const string CompactingEarlyText =
        "Compacting {Keys} up to revision {Revision} early, because {Reason}. To keep more history, {Remedy}. A "
        + "retention that is set with --auto-compaction-retention is never shortened.";

    [LoggerMessage(
        1000, LogLevel.Information,
        "Starting member \"{Name}\" of cluster {ClusterId}, {Others}. Resuming from log index {Last} in term {Term}.")]
    public static partial void GoesOn(
        this ILogger logger, string name, string clusterId, string others, LogIndex last, Term term);

    [LoggerMessage(
        1046, LogLevel.Information, "Starting member \"{Name}\" of cluster {ClusterId}, {Others}. The log is empty.")]
    public static partial void Begins(this ILogger logger, string name, string clusterId, string others);

    [LoggerMessage(
        1120, LogLevel.Information,
        "Starting member \"{Name}\" of cluster {ClusterId}, {Others}. Restored from a snapshot at revision "
        + "{Revision}.")]
    public static partial void BeginsRestored(
        this ILogger logger, string name, string clusterId, string others, long revision);

    [LoggerMessage(
        1121, LogLevel.Information,
        "{Flag} has changed, and {Path} has never been used in a cluster. Bootstrapping it again with the new flags.")]
    public static partial void BootstrapsAgain(this ILogger logger, string flag, string path);

    [LoggerMessage(1001, LogLevel.Information, "Bootstrapping a new cluster: waiting until {Names} can be reached.")]
    public static partial void WaitsForMembers(this ILogger logger, string names);

    [LoggerMessage(1002, LogLevel.Information, "became leader of term {Term}")]
    public static partial void BecameLeader(this ILogger logger, Term term);

    [LoggerMessage(1003, LogLevel.Information, "became follower of \"{Leader}\" in term {Term}")]
    public static partial void BecameFollower(this ILogger logger, string leader, Term term);

    [LoggerMessage(1004, LogLevel.Warning, "stepped down as {Role} in term {Term}: {Because}")]
    public static partial void SteppedDown(this ILogger logger, string role, Term term, string because);

    [LoggerMessage(1005, LogLevel.Information, "{Why}; starting an election for term {Term}.")]
    public static partial void AsksToBeElected(this ILogger logger, string why, Term term);

    [LoggerMessage(1006, LogLevel.Debug, "{Fact}")]
    public static partial void Fact(this ILogger logger, string fact);

    [LoggerMessage(
        1047, LogLevel.Information,
        "Discarded uncommitted log {Entries}, which the leader does not have. No acknowledged write was lost.")]
    public static partial void Truncated(this ILogger logger, string entries);

    [LoggerMessage(1048, LogLevel.Warning, "Local disk is stalled; transferring leadership to \"{To}\".")]
    public static partial void GaveWay(this ILogger logger, string to);

    [LoggerMessage(1050, LogLevel.Warning, "Rejected a Raft message ({Kind}) from \"{From}\": {Because}.")]
    public static partial void Rejected(this ILogger logger, string from, string kind, string because);

    [LoggerMessage(
        1051, LogLevel.Information,
        "Discarded an incomplete write at the end of the WAL ({Path}, offset {Offset}). It was never acknowledged.")]
    public static partial void TailCut(this ILogger logger, string path, long offset);

    [LoggerMessage(1052, LogLevel.Information, "Ignoring unknown file {Path}.")]
    public static partial void UnknownFile(this ILogger logger, string path);

    [LoggerMessage(
        1057, LogLevel.Warning,
        "Found a damaged file, {Path}: {Because}. Continuing without it. Check the disk.")]
    public static partial void DamageFound(this ILogger logger, string path, string because);

    [LoggerMessage(
        1059, LogLevel.Warning,
        "Repaired damaged file {Path}: {Because}. No data was lost. Check the disk.")]
    public static partial void DamageMended(this ILogger logger, string path, string because);

    [LoggerMessage(1053, LogLevel.Warning, "Skipping invalid snapshot {Path}: {Because}")]
    public static partial void SnapshotSkipped(this ILogger logger, string path, string because);

    [LoggerMessage(
        1054, LogLevel.Warning, "No space left on the disk for {Path}. Writes are rejected until you free some space.")]
    public static partial void NoRoom(this ILogger logger, string path);

    [LoggerMessage(1055, LogLevel.Information, "Disk space is available again.")]
    public static partial void RoomAgain(this ILogger logger);

    [LoggerMessage(
        1071, LogLevel.Information,
        "Direct I/O is unavailable for {Path} ({Reason}). Falling back to buffered writes, which are synced as usual.")]
    public static partial void DirectIoUnavailable(this ILogger logger, string path, string reason);

    [LoggerMessage(1008, LogLevel.Warning, "Data directory: {Fact}.")]
    public static partial void StorageRemarkable(this ILogger logger, StorageFact fact);

    [LoggerMessage(
        1110, LogLevel.Information,
        "Migrating the data directory {Path} from format 1. It is safe to interrupt; once it is complete, the earlier "
        + "version can no longer open the directory.")]
    public static partial void Migrating(this ILogger logger, string path);

    [LoggerMessage(1111, LogLevel.Information, "Migrated the data directory {Path} to format {Format}.")]
    public static partial void Migrated(this ILogger logger, string path, uint format);

    [LoggerMessage(1009, LogLevel.Debug, "Storage: {Fact}")]
    public static partial void Storage(this ILogger logger, StorageFact fact);

    [LoggerMessage(1150, LogLevel.Information, "Erased the purged history from the WAL and the segment files.")]
    public static partial void PurgedHistoryErased(this ILogger logger);

    [LoggerMessage(1010, LogLevel.Information, "Saved a snapshot at log index {Last} ({Bytes} bytes).")]
    public static partial void SnapshotTaken(this ILogger logger, LogIndex last, long bytes);

    [LoggerMessage(
        1011, LogLevel.Information, "Received a snapshot at log index {Last} from the leader ({Bytes} bytes).")]
    public static partial void SnapshotReceived(this ILogger logger, LogIndex last, long bytes);

    [LoggerMessage(
        1090, LogLevel.Warning,
        "Slow apply: entries {First} to {Last} ({Bytes} bytes) took {TookMs} ms, after {QueuedMs} ms in the queue.")]
    public static partial void SlowApply(
        this ILogger logger, LogIndex first, LogIndex last, long bytes, long tookMs, long queuedMs);

    [LoggerMessage(1012, LogLevel.Warning, "Failed to save a snapshot; will retry later. {Message}")]
    public static partial void SnapshotHadNoRoom(this ILogger logger, string message);

    [LoggerMessage(
        1130, LogLevel.Warning, "Failed to save a snapshot; will retry later. {Path}: {Because}. Check the disk.")]
    public static partial void SnapshotNotStored(this ILogger logger, string path, string because);

    [LoggerMessage(
        1131, LogLevel.Warning,
        "Segment {Path} is damaged: {Because}. A running member rewrites it from memory. Check the disk.")]
    public static partial void SegmentIndexDamaged(this ILogger logger, string path, string because);

    [LoggerMessage(
        1132, LogLevel.Error,
        "Segment {Path} is damaged: {Because}. This member is looking for an intact copy. Check the disk.")]
    public static partial void SegmentValueDamaged(this ILogger logger, string path, string because);

    [LoggerMessage(
        1170, LogLevel.Information, "Recovered {Count} damaged value(s) of segment {Path}, which will be rewritten.")]
    public static partial void ValuesRecovered(this ILogger logger, int count, string path);

    [LoggerMessage(
        1171, LogLevel.Warning,
        "Cannot repair {Value} in segment {Path} yet: the members that may have a copy are unreachable, behind, or "
        + "run an older release. Retrying.")]
    public static partial void ValueUnavailable(this ILogger logger, string value, string path);

    [LoggerMessage(
        1172, LogLevel.Error,
        "No member has an intact copy of {Value}, which is damaged in segment {Path}. Requests that need it fail; "
        + "other keys are not affected. To clear the error, put or delete the key if that is its current version, "
        + "and compact.")]
    public static partial void ValueLost(this ILogger logger, string value, string path);

    [LoggerMessage(
        1173, LogLevel.Error,
        "Log entry {Index} and all later ones are waiting for a damaged value in {Path}: {Because}. If no member has "
        + "a copy, stop this node and run `quorate db salvage`, which does not change the data directory.")]
    public static partial void ApplyWaitsForValue(this ILogger logger, LogIndex index, string path, string because);

    [LoggerMessage(
        1174, LogLevel.Warning,
        "Deleted the damaged files that were set aside in {Path}, to free space for the leader's snapshot.")]
    public static partial void DamagedFilesDeleted(this ILogger logger, string path);

    [LoggerMessage(1133, LogLevel.Information, "Converting the snapshot at log index {Last} to segment files.")]
    public static partial void ConvertingSnapshot(this ILogger logger, LogIndex last);

    [LoggerMessage(
        1134, LogLevel.Warning,
        "Could not convert the snapshot to segment files, so its values stay in memory until the next checkpoint. "
        + "{Because}")]
    public static partial void SnapshotNotConverted(this ILogger logger, string because);

    [LoggerMessage(1013, LogLevel.Critical, "Fatal error; stopping this node: {Because}")]
    public static partial void Stops(this ILogger logger, string because, Exception cause);

    [LoggerMessage(1014, LogLevel.Warning, "Cannot add the announced member at {Urls}: {Why}.")]
    public static partial void CannotTakeIn(this ILogger logger, string urls, string why);

    [LoggerMessage(
        1015, LogLevel.Warning,
        "The cluster rejected this member's new peer address: {Why}. Other members cannot connect to it. Retrying.")]
    public static partial void CannotMove(this ILogger logger, string why);

    [LoggerMessage(
        1087, LogLevel.Warning,
        "The cluster has the peer URL {Recorded} for this member, which advertises {Advertised}. Restart it with the "
        + "TLS URL, or return to plaintext with `quorate member update`.")]
    public static partial void RecordedWithTls(this ILogger logger, string recorded, string advertised);

    [LoggerMessage(1016, LogLevel.Information, "Joining as {Invitation}, invited by {From}.")]
    public static partial void Joins(this ILogger logger, Invitation invitation, string from);

    [LoggerMessage(
        1017, LogLevel.Warning,
        "\"{Name}\" was removed from its cluster and no longer serves requests. To add it again, {Steps}.")]
    public static partial void WasRemoved(this ILogger logger, string name, string steps);

    [LoggerMessage(
        1058, LogLevel.Error,
        "\"{Name}\" has lost writes that it had acknowledged; its data directory may be an old copy. To protect the "
        + "cluster's data, it no longer takes part in Raft. If it already runs elsewhere, stop this process. "
        + "Otherwise, to bring it back, {Steps}.")]
    public static partial void WentBack(this ILogger logger, string name, string steps);

    [LoggerMessage(1018, LogLevel.Information, "Membership changed at log index {Index}: {Members}.")]
    public static partial void ConfigInForce(this ILogger logger, LogIndex index, string members);

    [LoggerMessage(1056, LogLevel.Information, "Peer URLs of \"{Member}\" changed to {Urls} at log index {Index}.")]
    public static partial void HasMoved(this ILogger logger, string member, string urls, LogIndex index);

    [LoggerMessage(
        1024, LogLevel.Information,
        "Member \"{To}\" is caught up and stable, and its leader priority {Priority} is above this member's {Own}.")]
    public static partial void PrefersLeader(this ILogger logger, string to, int priority, int own);

    [LoggerMessage(1025, LogLevel.Warning, "Member \"{Member}\" {Description}.")]
    public static partial void MemberStalled(this ILogger logger, string member, string description);

    [LoggerMessage(1026, LogLevel.Information, "Member \"{Member}\" is no longer stalled.")]
    public static partial void MemberResumed(this ILogger logger, string member);

    [LoggerMessage(1019, LogLevel.Information, "Transferring leadership to \"{To}\".")]
    public static partial void HandsOver(this ILogger logger, string to);

    [LoggerMessage(
        1020, LogLevel.Warning, "Leadership transfer to \"{To}\" failed: {Because}. This member is still the leader.")]
    public static partial void KeepsLeadership(this ILogger logger, string to, string because);

    [LoggerMessage(1021, LogLevel.Debug, "stepped down as leader in term {Term}: leadership transferred")]
    public static partial void HandedOver(this ILogger logger, Term term);

    [LoggerMessage(1022, LogLevel.Debug, "Reached \"{Found}\" in {Ms} ms.")]
    public static partial void Reached(this ILogger logger, string found, uint ms);

    [LoggerMessage(
        1023, LogLevel.Warning,
        "Reaching \"{Found}\" took {Ms} ms, longer than the heartbeat interval of {HeartbeatMs} ms. It may not keep "
        + "up.")]
    public static partial void ReachedSlowly(this ILogger logger, string found, uint ms, long heartbeatMs);

    [LoggerMessage(
        1040, LogLevel.Information,
        "--initial-cluster differs from the list that {Path} was bootstrapped with. Keeping the membership stored in "
        + "the data directory; the listed addresses are also tried when connecting to peers.")]
    public static partial void OtherStartList(this ILogger logger, string path);

    [LoggerMessage(
        1049, LogLevel.Warning,
        "Ignoring --initial-cluster: {Path} is already initialized and was not bootstrapped from that list. This "
        + "node is a single-node cluster; to grow it with its data, run `quorate member add`. A new data directory "
        + "would bootstrap the listed cluster without that data.")]
    public static partial void NoStartList(this ILogger logger, string path);

    [LoggerMessage(
        1195, LogLevel.Warning,
        "Ignoring --wal-dir {Folder}: it applies only to a new data directory, and must be outside it. The WAL stays "
        + "in {Path}. To move it, stop the node, move that folder, and leave a symbolic link under the same name.")]
    public static partial void WalDirectoryIgnored(this ILogger logger, string folder, string path);

    [LoggerMessage(
        1043, LogLevel.Information,
        "\"{Name}\" is not a member of a cluster yet. Waiting at {Urls} to be added to one.")]
    public static partial void BelongsToNoCluster(this ILogger logger, string name, string urls);

    [LoggerMessage(
        1041, LogLevel.Warning,
        "IN MEMORY ONLY: this node writes nothing to disk. All data is lost when it exits.")]
    public static partial void KeepsNothing(this ILogger logger);

    [LoggerMessage(
        1042, LogLevel.Warning,
        "This cluster was recovered after cluster {From} lost quorum ({Recovery}; known to be committed up to "
        + "{KnownCommitted}). See recovered.json for details.")]
    public static partial void WasRecovered(
        this ILogger logger, RecoveryNote recovery, string from, LogIndex knownCommitted);

    [LoggerMessage(
        1080, LogLevel.Error,
        "This member's state is corrupt: {Finding}. It rejects requests until it is repaired, which happens "
        + "automatically once a majority is available without it. Check this machine's memory and disk.")]
    public static partial void StateIsCorrupt(this ILogger logger, string finding);

    [LoggerMessage(
        1091, LogLevel.Error, "{Path} was deleted or replaced, so this member accepts no more writes. {Steps}")]
    public static partial void FilesMissing(this ILogger logger, string path, string steps);

    [LoggerMessage(1092, LogLevel.Warning, "Failed to record the end of the WAL at shutdown: {Reason}")]
    public static partial void WalPositionNotSaved(this ILogger logger, string reason);

    [LoggerMessage(1093, LogLevel.Warning, "{Warning}.")]
    public static partial void WalGap(this ILogger logger, string warning);

    [LoggerMessage(
        1081, LogLevel.Error,
        "Members have different states, and no majority agrees on one: {Finding}. Writes are rejected. Start the "
        + "members that are down or replace the corrupt one, then run `{Command}`.")]
    public static partial void StatesDiffer(this ILogger logger, string finding, string command);

    [LoggerMessage(
        1082, LogLevel.Error,
        "This member is corrupt again after {Times} repairs since startup. It stays out of service: replace the "
        + "machine.")]
    public static partial void RepairedTooOften(this ILogger logger, int times);

    [LoggerMessage(
        1083, LogLevel.Warning,
        "The disk of {Path} is nearly full: {FreeMiB} MiB free, below the reserve of {ReserveMiB} MiB. That excludes "
        + "the ballast file and the space for unflushed values. Puts are rejected unless a majority of members has "
        + "enough space. Free some space or lower --disk-reserve-bytes.")]
    public static partial void ShortOfRoom(this ILogger logger, string path, long freeMiB, long reserveMiB);

    [LoggerMessage(1084, LogLevel.Information, "The disk of {Path} has {FreeMiB} MiB free again.")]
    public static partial void HasReserveAgain(this ILogger logger, string path, long freeMiB);

    [LoggerMessage(
        1088, LogLevel.Error,
        "The background check could not read stored data; check the disk. Logged at most once a minute. {Cause}")]
    public static partial void ScrubReadFailed(this ILogger logger, string cause);

    [LoggerMessage(
        1140, LogLevel.Warning,
        "The store uses {UsedMiB} MiB of memory. Puts will be rejected at {AlarmMiB} MiB to stay within the memory "
        + "limit of {LimitMiB} MiB. To prevent that, {Remedy}.")]
    public static partial void MemoryIsHigh(
        this ILogger logger, long usedMiB, long alarmMiB, long limitMiB, string remedy);

    [LoggerMessage(
        1141, LogLevel.Warning,
        "The store uses {UsedMiB} MiB of memory, too much for the memory limit of {LimitMiB} MiB. The NOSPACE alarm "
        + "stops puts until it uses less: {Remedy}.")]
    public static partial void MemoryIsShort(this ILogger logger, long usedMiB, long limitMiB, string remedy);

    [LoggerMessage(
        1142, LogLevel.Information,
        "The store now uses {UsedMiB} MiB of memory. Puts are accepted up to {AlarmMiB} MiB.")]
    public static partial void MemoryIsLower(this ILogger logger, long usedMiB, long alarmMiB);

    [LoggerMessage(1143, LogLevel.Warning, CompactingEarlyText)]
    public static partial void CompactingEarly(
        this ILogger logger, string keys, long revision, string reason, string remedy);

    [LoggerMessage(1145, LogLevel.Warning, CompactingEarlyText)]
    public static partial void CompactingForQuota(
        this ILogger logger, string keys, long revision, string reason, string remedy);

    [LoggerMessage(
        1146, LogLevel.Warning,
        "Revoking the pins below revision {Revision} ({Count} in all), because space is running out. Their "
        + "transactions must start over.")]
    public static partial void RevokingPins(this ILogger logger, long revision, int count);

    [LoggerMessage(
        1144, LogLevel.Warning,
        "The disk of {Path} is running out of space. Deleted the {MiB} MiB ballast file, which is kept for this case.")]
    public static partial void BallastReleased(this ILogger logger, string path, long miB);

    [LoggerMessage(
        1178, LogLevel.Warning,
        "The newest revision is {Seconds} s in the future, because the clock was ahead. Setting the times of all such "
        + "revisions to the current time.")]
    public static partial void CorrectingStamps(this ILogger logger, long seconds);

    [LoggerMessage(1085, LogLevel.Warning, "Alarm raised: {Alarm}.")]
    public static partial void AlarmRaised(this ILogger logger, string alarm);

    [LoggerMessage(1086, LogLevel.Information, "Alarm disarmed: {Alarm}.")]
    public static partial void AlarmDisarmed(this ILogger logger, string alarm);

    [LoggerMessage(1044, LogLevel.Debug, "This node is now running as {Identity}.")]
    public static partial void GoesOnAs(this ILogger logger, DirectoryIdentity identity);

    [LoggerMessage(
        1045, LogLevel.Error,
        "Rejected the leader's snapshot at log index {Last}, which cannot be loaded: {Why} Local data is unchanged.")]
    public static partial void SnapshotRefused(this ILogger logger, LogIndex last, string why);
}
