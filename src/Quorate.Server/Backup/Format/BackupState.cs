using System.Buffers.Binary;
using System.Text;
using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Server;

/// <summary>
/// The state in the buckets of a backup, or of a chain of increments. All members throw
/// <see cref="InvalidDataException"/> for damaged entries.
/// </summary>
internal sealed class BackupState
{
    // The TTL of a lease that must be recreated for a restore at an earlier revision. The lease ended before the
    // backup, so its original TTL is unknown.
    private const long RecreatedLeaseSeconds = 3600;

    private readonly IReadOnlyList<BoltBucket> _buckets;
    private readonly uint _hash;
    private readonly bool _hasExtras;

    /// <param name="buckets">The buckets, which are read again for each enumeration.</param>
    /// <param name="hash">Identifies the state, and determines the id of a cluster that is restored from it.</param>
    /// <param name="keys">The summary of the key bucket, if the caller has read that already.</param>
    public BackupState(IReadOnlyList<BoltBucket> buckets, uint hash, KeyBucketSummary? keys = null)
    {
        _buckets = buckets;
        _hash = hash;

        // Treat a scheduled compaction as done, even if it did not finish.
        // Compaction can drop the newest entry if it is a delete, so that entry alone does not give the store's
        // revision. The code below therefore also uses CompactRevision as a lower bound.
        CompactRevision = new[] { BackupSchema.FinishedCompaction, BackupSchema.ScheduledCompaction }
            .Max(name => RevisionOf(Find(BackupSchema.Meta, name)));
        keys ??= KeyBucketSummary.Of(EntriesOf(BackupSchema.Keys));
        BumpMarker = keys.Marker;
        Revision = new[] { Revision.Empty, CompactRevision, keys.Newest }.Max();
        var origin = EntriesOf(BackupExtras.Origin).ToList();
        HasStaleExtras = origin.Exists(entry => BackupExtras.AreStale(entry, Revision, CompactRevision));
        _hasExtras = origin.Count > 0 && !HasStaleExtras;
    }

    public Revision Revision { get; }

    public Revision CompactRevision { get; }

    /// <inheritdoc cref="KeyBucketSummary.Marker"/>
    public Revision? BumpMarker { get; }

    /// <summary>The index of the last log entry in the state; 0 if it is not recorded.</summary>
    public ulong AppliedIndex =>
        BinaryPrimitives.TryReadUInt64BigEndian(Find(BackupSchema.Meta, BackupSchema.AppliedIndex), out var index)
            ? index
            : 0;

    public string StorageVersion => Encoding.ASCII.GetString(Find(BackupSchema.Meta, "storageVersion"));

    public bool HadAuthentication => Find(BackupAuth.State, BackupAuth.EnabledKey) is [1];

    public IEnumerable<BoltEntry> VersionEntries =>
        BackupExtras.Merge(EntriesOf(BackupSchema.Keys), ExtrasOf(BackupExtras.History));

    public IEnumerable<BoltEntry> StampEntries => ExtrasOf(BackupExtras.Stamps);

    /// <summary>
    /// All key versions, oldest first, without the marker that <c>--bump-revision</c> writes. Each is valid only until
    /// the next one is read.
    /// </summary>
    public IEnumerable<KeyVersion> Versions =>
        VersionEntries.Select(BackupSchema.DecodeVersion).Where(static version => !version.Kv.Key.IsEmpty);

    /// <summary>
    /// Whether Quorate's additional buckets (revision times and authors, policies, retained history) are ignored,
    /// because etcd has changed the key history since they were written.
    /// </summary>
    public bool HasStaleExtras { get; }

    /// <summary>The oldest revision that is not compacted for any key range of the backup.</summary>
    public Revision OldestRevision => new(
        Floors.Ranges.Select(static range => range.Floor).DefaultIfEmpty(CompactRevision.Value).Append(1).Max());

    /// <summary>The time of each revision that has one, oldest first.</summary>
    public IEnumerable<(long Revision, long UnixMs)> Times =>
        Stamps.Select(static one => (one.Revision, Stamp.Read(one.Stamp.Span).UnixMs));

    private IEnumerable<SavedStamp> Stamps =>
        BackupExtras.DecodeStamps(StampEntries, BackupExtras.DecodeTable(ClockTable.Empty, ExtrasOf));

    private FloorTable Floors => BackupExtras.DecodeTable(FloorTable.Empty, ExtrasOf);

    /// <summary>Returns the backup's history, leases, users, roles and policies. The keys are read lazily.</summary>
    public StateImport ToState()
    {
        var leases = ReadLeases(Revision);
        var auth = BackupAuth.Decode(
            Find(BackupAuth.State, BackupAuth.EnabledKey), Find(BackupAuth.State, BackupAuth.RevisionKey),
            EntriesOf(BackupAuth.Roles), EntriesOf(BackupAuth.Users));
        var state = new StateImport(Revision, CompactRevision, Versions, leases, _hash).WithAuth(auth);
        if (_hasExtras)
        {
            state = state.WithExtras(Stamps, BackupExtras.DecodeTable(PolicyTable.Empty, ExtrasOf), Floors);
        }

        return BumpMarker is { } marker ? state.WithBumpMarker(marker.Value) : state;
    }

    /// <summary>The state as it was at a revision that is still in the history.</summary>
    public StateImport ToState(Revision at)
    {
        var state = ToState();
        if (at == Revision)
        {
            return state;
        }

        // A restored key may have a lease that ended before the backup was taken. Recreate such leases, or their keys
        // would never expire.
        state = state.UpTo(at);
        var known = state.Leases.Select(static lease => lease.Id).Append(0);
        var recreated = LiveKeys.Of(state.Versions).Leases.Except(known).Order()
            .Select(static id => new Lease(id, RecreatedLeaseSeconds, RenewedAt: 1));

        // Members that were restored to different revisions must reject each other. Comparing revisions is not enough,
        // because --bump-revision can make them equal. So mix the restored revision into the state hash.
        return state with
        {
            Leases = [.. ReadLeases(at), .. recreated],
            Hash = state.Hash ^ ulong.RotateLeft((ulong)at.Value, 32),
        };
    }

    private static Revision RevisionOf(ReadOnlySpan<byte> key) =>
        key.IsEmpty ? Revision.NeverCompacted : BackupSchema.DecodeRevision(key).Revision;

    private Lease[] ReadLeases(Revision newest) => BackupExtras.AddGrants(
        EntriesOf(BackupSchema.Leases).Select(BackupSchema.DecodeLease), ExtrasOf(BackupExtras.Leases), newest);

    private IEnumerable<BoltEntry> EntriesOf(string name) =>
        _buckets.FirstOrDefault(bucket => bucket.Name == name)?.Entries ?? [];

    private IEnumerable<BoltEntry> ExtrasOf(string name) => _hasExtras ? EntriesOf(name) : [];

    private ReadOnlySpan<byte> Find(string bucket, string key) =>
        EntriesOf(bucket).FirstOrDefault(entry => Ascii.Equals(entry.Key.Span, key)).Value.Span;
}
