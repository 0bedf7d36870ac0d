using System.IO.Compression;
using System.Security.Cryptography;

namespace Quorate.Server;

/// <summary>
/// Compresses, encrypts and verifies a backup as a stream. A name that ends in <c>.gz</c> or <c>.gz.gpg</c> means gzip.
/// </summary>
/// <param name="cipher">Encrypts every backup, whatever its name; null for no encryption.</param>
internal sealed class BackupContent(IBackupCipher? cipher)
{
    private const string EncryptedSuffix = ".gpg";
    private const int DigestBytes = SHA256.HashSizeInBytes;
    private const int StepBytes = 64 << 10;

    public static BackupContent Unencrypted { get; } = new(cipher: null);

    /// <summary>The id of the key; null without encryption.</summary>
    public string? KeyId => cipher?.KeyId;

    /// <summary>A warning that the key is no secret; null if it seems to be one.</summary>
    public string? KeyExposure => cipher?.Exposure is { } cause
        ? $"Others may be able to decrypt the backups, because --backup-key-file {cause}. Rotate the key, and keep "
            + "the old file for the existing backups."
        : null;

    /// <inheritdoc cref="IBackupCipher.HasIgnoredLines"/>
    public bool HasIgnoredKeyLines => cipher?.HasIgnoredLines == true;

    public static bool IsEncrypted(string name) => name.EndsWith(EncryptedSuffix, StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether a backup of this name is stored as it is, neither compressed nor encrypted.</summary>
    public bool IsRaw(string name) => cipher is null && !IsGzip(name);

    public void Write(string name, Stream target, Action<Stream> write)
    {
        if (cipher is null)
        {
            Compress(name, target, write);
            return;
        }

        cipher.Encrypt(target, content => Compress(name, content, write));
    }

    /// <exception cref="InvalidDataException">
    /// The backup cannot be decrypted or decompressed, or its content does not end with the SHA-256 of the rest.
    /// </exception>
    public void Verify(string name, Stream stored, CancellationToken cancellationToken)
    {
        if (cipher is null)
        {
            VerifyDigest(name, stored, cancellationToken);
            return;
        }

        try
        {
            cipher.Decrypt(stored, content => VerifyDigest(name, content, cancellationToken));
        }
        catch (DecryptionException fault)
        {
            throw new InvalidDataException("the stored copy is damaged: it cannot be decrypted", fault);
        }
    }

    private static bool IsGzip(string name) => name.EndsWith(".gz", StringComparison.OrdinalIgnoreCase)
        || name.EndsWith($".gz{EncryptedSuffix}", StringComparison.OrdinalIgnoreCase);

    private static void Compress(string name, Stream target, Action<Stream> write)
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

    private static void VerifyDigest(string name, Stream stored, CancellationToken cancellationToken)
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
