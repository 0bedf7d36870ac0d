using System.Security.Cryptography;
using System.Text;
using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Server;

/// <summary>
/// A snapshot file of etcd or of Quorate. All methods and properties throw <see cref="InvalidDataException"/> for a
/// damaged file, with a clause that says what is wrong.
/// </summary>
public sealed class BackupFile
{
    private const int SectorBytes = 512;
    private const int StepBytes = 1 << 20;

    // The TTL of a lease that must be recreated for a restore at an earlier revision. The lease ended before the
    // backup, so its original TTL is unknown.
    private const long RecreatedLeaseSeconds = 3600;

    private readonly IFile _file;
    private readonly BoltReader _bolt;
    private readonly ReadOnlyMemory<byte> _marker;
    private readonly bool _hasExtras;

    /// <summary>Opens a snapshot. The file must stay open while this object is used.</summary>
    public BackupFile(IFile file)
        : this(file, CancellationToken.None)
    {
    }

    internal BackupFile(IFile file, CancellationToken cancellationToken)
    {
        _file = file;
        _bolt = new BoltReader(file, cancellationToken);
        if (_bolt.Buckets.All(static bucket => bucket.Name != BackupSchema.Keys))
        {
            throw new InvalidDataException("it is a bbolt file, but not an etcd or Quorate snapshot");
        }

        Hash = _bolt.ComputeChecksum();

        // Treat a scheduled compaction as done, even if it did not finish.
        // Compaction can drop the newest entry if it is a delete, so that entry alone does not give the store's
        // revision. The code below therefore also uses CompactRevision as a lower bound.
        CompactRevision = new[] { BackupSchema.FinishedCompaction, BackupSchema.ScheduledCompaction }
            .Max(name => RevisionOf(Find(BackupSchema.Meta, name)));
        var newest = ReadOnlyMemory<byte>.Empty;
        foreach (var entry in EntriesOf(BackupSchema.Keys))
        {
            // Each restore with --bump-revision adds an empty entry (a marker) to raise the revision. etcd treats the
            // markers as versions of one key, so the last marker supersedes the others.
            (newest, _marker) = (entry.Key, BackupSchema.IsBumpMarker(entry) ? entry.Key : _marker);
        }

        Revision = new[] { Revision.Empty, CompactRevision, RevisionOf(newest.Span) }.Max();
        var origin = EntriesOf(BackupExtras.Origin).ToList();
        HasStaleExtras = origin.Exists(entry => BackupExtras.AreStale(entry, Revision, CompactRevision));
        _hasExtras = origin.Count > 0 && !HasStaleExtras;
    }

    /// <summary>The checksum of the backup's content, which <c>etcdctl snapshot status</c> prints too.</summary>
    public uint Hash { get; }

    /// <summary>The store's revision.</summary>
    public Revision Revision { get; }

    /// <summary>The oldest revision that can be read.</summary>
    public Revision CompactRevision { get; }

    /// <summary>The size of the bbolt database in the file.</summary>
    public long Bytes => _bolt.Bytes;

    /// <summary>The storage version recorded in the file; empty for Quorate, and for etcd before 3.6.</summary>
    public string StorageVersion => Encoding.ASCII.GetString(Find(BackupSchema.Meta, "storageVersion"));

    /// <summary>Whether the backed-up cluster had authentication enabled.</summary>
    public bool HadAuthentication => Find(BackupAuth.State, BackupAuth.EnabledKey) is [1];

    /// <summary>Whether the file ends with a SHA-256. A file copied from etcd's data directory does not.</summary>
    public bool HasDigest => _file.Length % SectorBytes == SHA256.HashSizeInBytes;

    // All key versions, oldest first. Skips the keyless marker entry that a restore with --bump-revision writes.
    internal IEnumerable<KeyVersion> Versions => BackupExtras
        .Merge(EntriesOf(BackupSchema.Keys), ExtrasOf(BackupExtras.History))
        .Select(BackupSchema.DecodeVersion).Where(static version => !version.Kv.Key.IsEmpty);

    /// <summary>
    /// Whether Quorate's additional buckets (revision times and authors, policies, retained history) are ignored,
    /// because etcd has changed the key history since they were written.
    /// </summary>
    internal bool HasStaleExtras { get; }

    /// <summary>The oldest revision that is not compacted for any key range of the backup.</summary>
    internal Revision OldestRevision => new(
        Floors.Ranges.Select(static range => range.Floor).DefaultIfEmpty(CompactRevision.Value).Append(1).Max());

    /// <summary>The time of each revision that has one, oldest first.</summary>
    internal IEnumerable<(long Revision, long UnixMs)> Times =>
        Stamps.Select(static one => (one.Revision, Stamp.Read(one.Stamp.Span).UnixMs));

    private IEnumerable<SavedStamp> Stamps => BackupExtras.DecodeStamps(ExtrasOf(BackupExtras.Stamps));

    private FloorTable Floors => BackupExtras.DecodeTable(FloorTable.Empty, ExtrasOf);

    /// <summary>Throws unless the file ends with the SHA-256 of its contents.</summary>
    /// <param name="progress">Receives the number of bytes read so far.</param>
    public void VerifyDigest(Action<long>? progress = null)
    {
        using var digest = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var (buffer, end) = (new byte[StepBytes], _file.Length - SHA256.HashSizeInBytes);
        for (var at = 0L; at < end; at += StepBytes)
        {
            progress?.Invoke(at);
            digest.AppendData(buffer, 0, _file.Read(at, buffer.AsSpan(0, (int)Math.Min(StepBytes, end - at))));
        }

        if (!buffer.AsSpan(0, _file.Read(end, buffer)).SequenceEqual(digest.GetHashAndReset()))
        {
            throw new InvalidDataException("its SHA-256 checksum does not match its contents");
        }
    }

    /// <summary>Counts the keys that exist at the backup's revision.</summary>
    public int CountKeys() => SortedHistory.Of(Versions, static version => version.IsDelete)
        .Count(static version => version is { IsLatest: true, Fact: false });

    /// <summary>Returns the backup's history, leases, users, roles and policies. The keys are read lazily.</summary>
    public StateImport ToState()
    {
        var leases = ReadLeases(Revision);
        var auth = BackupAuth.Decode(
            Find(BackupAuth.State, BackupAuth.EnabledKey), Find(BackupAuth.State, BackupAuth.RevisionKey),
            EntriesOf(BackupAuth.Roles), EntriesOf(BackupAuth.Users));
        var state = new StateImport(Revision, CompactRevision, Versions, leases, Hash).WithAuth(auth);
        if (_hasExtras)
        {
            state = state.WithExtras(Stamps, BackupExtras.DecodeTable(PolicyTable.Empty, ExtrasOf), Floors);
        }

        return _marker.IsEmpty ? state : state.WithBumpMarker(RevisionOf(_marker.Span).Value);
    }

    /// <summary>The state as it was at a revision that is still in the history.</summary>
    internal StateImport ToState(Revision at)
    {
        var state = ToState();
        if (at == Revision)
        {
            return state;
        }

        // A restored key may have a lease that ended before the backup was taken. Recreate such leases, or their keys
        // would never expire.
        state = state.UpTo(at);
        var known = state.Leases.Select(static lease => lease.Id).Append(0).ToHashSet();
        var recreated = SortedHistory.Of(state.Versions, static version => version.Kv.Lease)
            .Where(version => version.IsLatest && !known.Contains(version.Fact))
            .Select(static version => version.Fact).Distinct().Order()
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
        _bolt.Buckets.FirstOrDefault(bucket => bucket.Name == name)?.Entries ?? [];

    private IEnumerable<BoltEntry> ExtrasOf(string name) => _hasExtras ? EntriesOf(name) : [];

    private ReadOnlySpan<byte> Find(string bucket, string key) =>
        EntriesOf(bucket).FirstOrDefault(entry => Ascii.Equals(entry.Key.Span, key)).Value.Span;
}
