using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>An immutable summary of a data directory, as startup would find it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DirectorySurvey
{
    private const int StepBytes = 1024 * 1024;

    private readonly IReadOnlyList<EntryHeader> _entries;

    private DirectorySurvey(
        DataDirectory directory, WalRecovered log, IReadOnlyList<SnapshotMetadata> snapshots, bool ignoresLog)
    {
        Path = directory.Path;
        Identity = directory.Identity;
        Peers = directory.Peers;
        LastHeld = directory.LastHeld;
        HardState = log.HardState;
        Snapshots = snapshots;
        var newest = snapshots.Count > 0 ? snapshots[0] : null;
        _entries = ignoresLog ? [] : log.Entries;
        Before = ignoresLog ? newest!.Last : log.Before;
        IsLogBehindSnapshot = ignoresLog;
        Committed = ignoresLog ? newest!.Last : NewestCommitted(log, newest);
        Config = ConfigOf(ignoresLog ? [] : log.Configs, newest);
    }

    /// <summary>The directory's path.</summary>
    public string Path { get; }

    /// <summary>The cluster and member that the directory belongs to.</summary>
    public DirectoryIdentity Identity { get; }

    /// <summary>The id of each peer's data directory, as the peer reported it on first contact.</summary>
    public IReadOnlyList<PeerNote> Peers { get; }

    /// <summary>The member's latest term, and its vote in that term.</summary>
    public HardState HardState { get; }

    /// <summary>The id of the entry that precedes the first entry in the directory's log.</summary>
    public EntryId Before { get; }

    /// <summary>The last entry that the directory holds, in the log or in a snapshot.</summary>
    public EntryId Last => _entries.Count > 0 ? _entries[^1].Id : Before;

    /// <summary>How many entries are in the log.</summary>
    public int Entries => _entries.Count;

    /// <summary>The last entry that the member knows to be committed.</summary>
    public EntryId Committed { get; }

    /// <summary>
    /// The snapshots, newest first. The newest has passed the same damage check as at startup. That check does not
    /// cover the stored values.
    /// </summary>
    public IReadOnlyList<SnapshotMetadata> Snapshots { get; }

    /// <summary>The configuration in effect at <see cref="Last"/>, and its log index.</summary>
    public ConfigEntry Config { get; }

    /// <summary>The members of the latest configuration, <c>Config</c>.</summary>
    public Roster Roster => Roster.Of(Config.Config);

    /// <summary>One sentence for each damaged or incomplete item that was skipped while reading.</summary>
    public IReadOnlyList<string> Warnings { get; private init; } = [];

    /// <summary>
    /// The last entry that the member may have acknowledged before it lost its log; zero if it never lost its log.
    /// </summary>
    internal EntryId LastHeld { get; }

    /// <summary>Whether the log lacks the newest snapshot's last entry, and so is ignored.</summary>
    internal bool IsLogBehindSnapshot { get; }

    /// <summary>The segment files of its newest snapshot.</summary>
    internal IReadOnlyList<SegmentInfo> Segments { get; private init; } = [];

    /// <summary>Whether its log ends in a write that is incomplete or damaged, and so is ignored.</summary>
    internal bool HasTornTail { get; private init; }

    /// <summary>Whether a WAL file that may have held acknowledged entries is or was missing.</summary>
    internal bool HasWalGap { get; private init; }

    /// <summary>Reads a directory that nothing else uses. No file is changed.</summary>
    /// <exception cref="StorageException">Log or snapshots cannot be read, or are damaged.</exception>
    public static DirectorySurvey Read(DataDirectory directory) => Read(directory, verifiesSegments: true);

    /// <summary>
    /// Reads a data directory. A caller that only compares logs can skip verifying the snapshot's segment files.
    /// </summary>
    internal static DirectorySurvey Read(DataDirectory directory, bool verifiesSegments)
    {
        ArgumentNullException.ThrowIfNull(directory);
        var (log, facts, snapshots) = directory.Inspect();
        var store = new CheckpointStore(snapshots, new StateMachineOptions(), valueCacheBytes: 0);
        IReadOnlyList<SegmentInfo> segments = [];
        using (var newest = snapshots.OpenNewest(
            candidate => segments = verifiesSegments ? VerifySegments(store, candidate.Metadata) : []))
        {
            RequireNoGap(log, newest?.Metadata, snapshots, directory);
        }

        // Ignore the log, as startup does, if it lacks the newest snapshot's last entry. That happens when a member
        // saves a leader's snapshot, but exits before recording the installation in the WAL.
        var list = snapshots.List();
        var ignoresLog = list.Count > 0 && !Holds(log.Before, log.Entries, list[0].Last);
        var warnings = facts.Concat(snapshots.TakeFacts())
            .Where(fact => fact is StorageFact.SnapshotSkipped or StorageFact.WalTailCut
                or StorageFact.WalPrefixSkipped or StorageFact.WalGap);
        return new DirectorySurvey(directory, log, list, ignoresLog)
        {
            Segments = segments,
            HasTornTail = facts.Any(fact => fact is StorageFact.WalTailCut),
            HasWalGap = facts.Any(fact => fact is StorageFact.WalGap),
            Warnings = [.. warnings.Select(fact => $"{fact}"), .. snapshots.Damaged],
        };
    }

    /// <summary>
    /// Whether the directory contains the given entry, which the caller knows to be committed. The entry may be in the
    /// log, or at an index that the newest snapshot covers.
    /// </summary>
    public bool HoldsCommitted(EntryId id) =>
        (Snapshots.Count > 0 && id.Index <= Snapshots[0].Last.Index) || Holds(Before, _entries, id);

    /// <summary>
    /// For example, <c>"n1" (n8e9e) of cluster 2a: log ends at 42@3, known to be committed up to 40@3</c>.
    /// </summary>
    public override string ToString() => $"{Identity}: log ends at {Last}, known to be committed up to {Committed}";

    // Throws if entries are missing between the newest intact snapshot and the start of the log. If a damaged snapshot
    // was skipped, the error names it as the cause.
    private static void RequireNoGap(
        WalRecovered log, SnapshotMetadata? newest, SnapshotDirectory snapshots, DataDirectory directory)
    {
        try
        {
            NodeStarter.RequireNoGap(log, newest, directory);
        }
        catch (DamageException gap) when (!gap.MayPass && snapshots.Damaged.FirstOrDefault() is { } cause)
        {
            throw new DamageException(gap.Path, gap.Offset, $"{gap.What} ({cause.TrimEnd('.')})");
        }
    }

    private static IReadOnlyList<SegmentInfo> VerifySegments(CheckpointStore store, SnapshotMetadata snapshot)
    {
        try
        {
            using var stored = store.Open(snapshot.Last)!;
            if (stored.Checkpoint is not { Root.Segments: var segments, Files: var files })
            {
                return [];
            }

            foreach (var (file, info) in files.Zip(segments))
            {
                // Count() runs the lazy check to its end. It throws if the index is damaged.
                _ = SegmentIndex.Verify(file, info, StepBytes).Count();
            }

            return segments;
        }
        catch (StateFormatException fault)
        {
            var path = store.Snapshots.Location;
            throw new StorageException(
                path, $"{path} was written by a newer version of Quorate: use that version ({fault.Message})", fault);
        }
    }

    private static bool Holds(EntryId before, IReadOnlyList<EntryHeader> entries, EntryId id)
    {
        var distance = id.Index - before.Index;
        if (distance == 0)
        {
            return id == before;
        }

        return distance > 0 && distance <= entries.Count && entries[(int)distance - 1].Id == id;
    }

    private static EntryId NewestCommitted(WalRecovered log, SnapshotMetadata? snapshot)
    {
        var inSnapshot = snapshot?.Last ?? EntryId.Zero;
        var hint = log.CommitHint - log.Before.Index;
        return log.CommitHint > inSnapshot.Index && hint > 0 ? log.Entries[(int)hint - 1].Id : inSnapshot;
    }

    private static ConfigEntry ConfigOf(IReadOnlyList<ConfigEntry> inLog, SnapshotMetadata? snapshot)
    {
        var inSnapshot = snapshot is null
            ? new ConfigEntry(LogIndex.Zero, ClusterConfig.Empty)
            : new ConfigEntry(snapshot.ConfigIndex, snapshot.Config);
        return inLog.Count > 0 && inLog[^1].Index > inSnapshot.Index ? inLog[^1] : inSnapshot;
    }
}
