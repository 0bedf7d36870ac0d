using System.Security.Cryptography;
using System.Text;
using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Server;

/// <summary>The file that an increment continues.</summary>
/// <param name="Name">A file in the same folder, or the backup that the folder belongs to.</param>
/// <param name="Digest">The SHA-256 that its content ends with.</param>
internal sealed record IncrementParent(string Name, ReadOnlyMemory<byte> Digest);

/// <summary>
/// A backup with only the versions and stamps after its parent's revision; see docs/format/changes.md. Reading a
/// damaged one throws <see cref="InvalidDataException"/>. It holds no pages, because a merge opens thousands.
/// </summary>
internal sealed class IncrementFile(IFile file)
{
    private const string ParentBucket = "quorate-increment";
    private const string ChangesBucket = "quorate-changes";

    private static ReadOnlySpan<byte> VersionKey => "1"u8;

    /// <summary>Converts a view to the buckets of an increment, as <see cref="BackupSchema"/> does.</summary>
    /// <param name="view">The state. Its compact revision must not be above <paramref name="after"/>.</param>
    /// <param name="parent">The file to continue.</param>
    /// <param name="after">The revision of that file.</param>
    /// <param name="isOutline">Whether to replace the values with placeholders.</param>
    /// <param name="cancellationToken">Ends the enumerations.</param>
    public static BoltBucket[] BucketsOf(
        ReadView view, IncrementParent parent, Revision after, bool isOutline, CancellationToken cancellationToken)
    {
        Invariant.Holds(
            view.CompactRevision <= after && after <= view.Revision,
            $"an increment after {after} cannot be read from revisions {view.CompactRevision} to {view.Revision}");
        byte[] link = [.. parent.Digest.Span, .. Encoding.UTF8.GetBytes(parent.Name)];
        var versions = view.ScanVersions(withValues: !isOutline, VersionSet.Uncompacted, after.Next.Value);
        var stamps = StampList.Read(view, after.Next.Value);
        BoltBucket[] tables =
        [
            .. BackupSchema.TablesOf(view, view.Applied.Index),
            .. BackupExtras.BucketsOf(view, view.Revision, history: [], stamps, cancellationToken),
            BackupExtras.BucketOf(view.Root.Tables.Clock),
        ];

        // Each bucket takes at least a page, so the empty ones would be most of a small increment.
        return
        [
            new(ParentBucket, [new BoltEntry(VersionKey.ToArray(), link)]),
            new(ChangesBucket, BackupSchema.KeysOf(Revision.None, versions, isOutline, cancellationToken)),
            .. tables.Where(static bucket => bucket.Entries.Any()),
        ];
    }

    /// <summary>Whether the buckets are those of an increment.</summary>
    public static bool IsIncrement(IEnumerable<BoltBucket> buckets) =>
        buckets.Any(static bucket => bucket.Name == ParentBucket);

    /// <summary>Returns the state at the end of a chain. The files must stay open while it is used.</summary>
    /// <param name="first">The complete backup that the chain begins with.</param>
    /// <param name="increments">Oldest first. Each must continue the file before it.</param>
    public static BackupState Merge(BackupState first, IReadOnlyList<IncrementFile> increments)
    {
        if (increments is not [.., var last])
        {
            return first;
        }

        // The result has versions that later compactions discarded, which a restore leaves out.
        BoltBucket[] joined =
        [
            new(BackupSchema.Keys, first.VersionEntries.Concat(Join(ChangesBucket))),
            new(BackupExtras.Stamps, first.StampEntries.Concat(Join(BackupExtras.Stamps))),
        ];
        return new BackupState([.. joined.UnionBy(last.ReadBuckets(), static bucket => bucket.Name)], hash: 0);

        IEnumerable<BoltEntry> Join(string bucket) => increments.SelectMany(increment => increment.EntriesOf(bucket));
    }

    /// <summary>Returns the tables and only this file's own versions.</summary>
    public BackupState ReadOwnState() =>
        new([new(BackupSchema.Keys, EntriesOf(ChangesBucket)), .. ReadBuckets()], hash: 0);

    /// <summary>The store's revision, which is that of the parent if the increment has no versions.</summary>
    public long ReadRevision() => BackupExtras.RevisionOf(EntriesOf(BackupExtras.Origin).FirstOrDefault());

    public IncrementParent ReadParent()
    {
        var entries = EntriesOf(ParentBucket).ToList();
        if (entries is not [var (version, link)] || !version.Span.SequenceEqual(VersionKey)
            || link.Length <= SHA256.HashSizeInBytes)
        {
            throw new InvalidDataException("it is not an increment, or it is from a newer version of Quorate");
        }

        return new(Encoding.UTF8.GetString(link.Span[SHA256.HashSizeInBytes..]), link[..SHA256.HashSizeInBytes]);
    }

    private IReadOnlyList<BoltBucket> ReadBuckets() =>
        new BoltReader(file, ChangesBucket, CancellationToken.None).Buckets;

    private IEnumerable<BoltEntry> EntriesOf(string name) =>
        ReadBuckets().FirstOrDefault(bucket => bucket.Name == name)?.Entries ?? [];
}
