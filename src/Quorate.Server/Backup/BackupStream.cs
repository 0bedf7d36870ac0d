using System.Security.Cryptography;
using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Server;

/// <summary>A view as etcd streams a snapshot: a bbolt file in pieces, and then its SHA-256.</summary>
internal static class BackupStream
{
    private const int PieceBytes = 32 << 10;

    /// <summary>
    /// The pieces, each with the bytes of the file that follow it. The whole view is read before the first one comes.
    /// </summary>
    public static IEnumerable<(byte[] Bytes, long Remaining)> Of(ReadView view, CancellationToken cancellationToken)
    {
        var file = new BoltWriter(BackupSchema.BucketsOf(view, cancellationToken));
        using var digest = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var remaining = file.Bytes;
        foreach (var pages in file.Write().SelectMany(SplitPages).Chunk(PieceBytes / BoltWriter.PageBytes))
        {
            var piece = new byte[pages.Length * BoltWriter.PageBytes];
            for (var i = 0; i < pages.Length; i++)
            {
                pages[i].CopyTo(piece.AsMemory(i * BoltWriter.PageBytes));
            }

            digest.AppendData(piece);
            remaining -= piece.Length;
            yield return (piece, remaining);
        }

        yield return (digest.GetHashAndReset(), 0);
    }

    private static IEnumerable<Memory<byte>> SplitPages(byte[] run) => Enumerable
        .Range(0, run.Length / BoltWriter.PageBytes)
        .Select(page => run.AsMemory(page * BoltWriter.PageBytes, BoltWriter.PageBytes));
}
