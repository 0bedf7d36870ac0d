using System.Security.Cryptography;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Server;

/// <summary>Streams a view in etcd's snapshot format: a bbolt file in pieces, followed by its SHA-256.</summary>
internal static class BackupStream
{
    private const int PieceBytes = 256 << 10;

    /// <summary>
    /// Returns the backup file in pieces, each with the number of bytes remaining. The file's layout is computed first,
    /// from the key and value lengths, which are in memory. Each piece is valid until the next one is read.
    /// </summary>
    /// <exception cref="DamageException">A value cannot be read. The output ends without its SHA-256.</exception>
    public static IEnumerable<(byte[] Bytes, long Remaining)> Of(ReadView view, CancellationToken cancellationToken) =>
        Of(isOutline => BackupSchema.BucketsOf(view, isOutline, cancellationToken));

    /// <summary>Returns the increment that continues a file of the revision <paramref name="after"/>.</summary>
    public static IEnumerable<(byte[] Bytes, long Remaining)> Of(
        ReadView view, IncrementParent parent, Revision after, CancellationToken cancellationToken) =>
        Of(isOutline => IncrementFile.BucketsOf(view, parent, after, isOutline, cancellationToken));

    /// <summary>Returns the backup of an imported state, given a view of it without the values.</summary>
    public static IEnumerable<(byte[] Bytes, long Remaining)> Of(
        ReadView view, StateImport state, ulong appliedIndex, CancellationToken cancellationToken)
    {
        var source = new BackupSource(
            view.Revision, appliedIndex,
            set => state.FindKept(view, set).Select(static version => (version, version.Kv.Value.Length)),
            StampList.Read(view));
        return Of(isOutline => BackupSchema.BucketsOf(view, source, isOutline, cancellationToken));
    }

    /// <summary>Writes the backup of a salvaged data directory, given a view of its state.</summary>
    public static void Write(Stream target, ReadView view, SalvagedState state, bool keepsUncertain)
    {
        var revision = state.ReadHistory(keepsUncertain, isOutline: true, VersionSet.Uncompacted)
            .Select(static one => one.Version.Kv.ModRevision).Concat([Revision.Empty, view.CompactRevision]).Max();
        foreach (var (bytes, _) in Of(isOutline => BackupSchema.BucketsOf(
            view, SourceOf(isOutline), isOutline, CancellationToken.None)))
        {
            target.Write(bytes);
        }

        BackupSource SourceOf(bool isOutline) => new(
            revision, view.Applied.Index, set => state.ReadHistory(keepsUncertain, isOutline, set),
            state.ReadStamps(keepsUncertain));
    }

    // buckets(false) returns the bbolt buckets to write. buckets(true) returns placeholders with the same entry
    // lengths, from which the file's layout is computed in advance.
    private static IEnumerable<(byte[] Bytes, long Remaining)> Of(Func<bool, BoltBucket[]> buckets)
    {
        var file = new BoltWriter(buckets(false), buckets(true));
        using var digest = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var remaining = file.Bytes;
        var piece = new byte[Math.Min(PieceBytes, remaining)];
        var filled = 0;
        foreach (var node in file.WriteNodes())
        {
            Invariant.Holds(node.Length <= remaining - filled, $"a backup exceeds its computed {file.Bytes} bytes");
            for (var rest = node; !rest.IsEmpty;)
            {
                var count = Math.Min(rest.Length, piece.Length - filled);
                rest[..count].CopyTo(piece.AsMemory(filled));
                rest = rest[count..];
                filled += count;
                if (filled == piece.Length)
                {
                    digest.AppendData(piece);
                    remaining -= filled;
                    filled = 0;
                    yield return (piece, remaining);
                    piece = remaining < piece.Length ? new byte[remaining] : piece;
                }
            }
        }

        Invariant.Holds(
            remaining == 0, $"a backup has {file.Bytes - remaining} bytes instead of the computed {file.Bytes}");
        yield return (digest.GetHashAndReset(), 0);
    }
}
