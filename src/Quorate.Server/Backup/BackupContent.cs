using System.IO.Compression;
using System.Security.Cryptography;

namespace Quorate.Server;

/// <summary>Compresses and verifies a backup as a stream. A name that ends in <c>.gz</c> means gzip.</summary>
internal static class BackupContent
{
    private const int DigestBytes = SHA256.HashSizeInBytes;
    private const int StepBytes = 64 << 10;

    public static bool IsGzip(string name) => name.EndsWith(".gz", StringComparison.OrdinalIgnoreCase);

    public static void Write(string name, Stream target, Action<Stream> write)
    {
        if (!IsGzip(name))
        {
            write(target);
            return;
        }

        // The gzip stream is not disposed after a failure, because that would write a valid trailer after incomplete
        // content.
        var gzip = new GZipStream(target, new ZLibCompressionOptions { CompressionLevel = 2 }, leaveOpen: true);
        write(gzip);
        gzip.Dispose();
    }

    /// <exception cref="InvalidDataException">The content does not end with the SHA-256 of the rest.</exception>
    public static void Verify(string name, Stream stored, CancellationToken cancellationToken)
    {
        using var gzip = IsGzip(name) ? new GZipStream(stored, CompressionMode.Decompress, leaveOpen: true) : null;
        using var digest = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var (buffer, held) = (new byte[StepBytes], 0);
        while (Read(gzip ?? stored, buffer.AsSpan(held)) is > 0 and var read)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var hashed = Math.Max(0, held + read - DigestBytes);
            digest.AppendData(buffer, 0, hashed);
            held += read - hashed;
            buffer.AsSpan(hashed, held).CopyTo(buffer);
        }

        if (!buffer.AsSpan(0, held).SequenceEqual(digest.GetHashAndReset()))
        {
            throw new InvalidDataException("the stored copy is damaged: its SHA-256 checksum does not match");
        }
    }

    private static int Read(Stream content, Span<byte> buffer)
    {
        try
        {
            return content.Read(buffer);
        }
        catch (InvalidDataException fault)
        {
            // GZipStream reports any damage as an unsupported compression method.
            throw new InvalidDataException("the stored copy is damaged: it cannot be decompressed", fault);
        }
    }
}
