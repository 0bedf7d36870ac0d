using System.Runtime.ExceptionServices;
using System.Security.Cryptography;
using Org.BouncyCastle.Bcpg;
using Org.BouncyCastle.Bcpg.OpenPgp;
using Quorate.Server;

namespace Quorate.Cli.Encryption;

/// <summary>Writes and reads OpenPGP messages whose passphrase is the key; see docs/format/backup.md.</summary>
internal sealed class OpenPgpCipher(byte[] key) : IBackupCipher
{
    private const int KeyIdBytes = 4;

    // The size of each part of a packet whose length is not known in advance. It must be a power of two.
    private const int PartBytes = 64 << 10;

    public string KeyId { get; } = Convert.ToHexStringLower(SHA256.HashData(key).AsSpan(0, KeyIdBytes));

    public string? Exposure { get; init; }

    public bool HasIgnoredLines { get; init; }

    /// <summary>Whether the data starts with a packet for a passphrase, in the old or the new packet format.</summary>
    public static bool IsMessage(ReadOnlySpan<byte> start) => start is [0x8c or 0x8d or 0x8e or 0xc3, ..];

    /// <summary>Whether the data starts with a packet for a public key, or with ASCII armor.</summary>
    public static bool IsUnsupportedMessage(ReadOnlySpan<byte> start) =>
        start is [0x84 or 0x85 or 0x86 or 0xc1, ..] || start.StartsWith("-----BEGIN PGP"u8);

    public void Encrypt(Stream target, Action<Stream> write)
    {
        var generator = new PgpEncryptedDataGenerator(SymmetricKeyAlgorithmTag.Aes256, withIntegrityPacket: true);
        generator.AddMethodRaw(key, HashAlgorithmTag.Sha256);

        // The buffer holds the headers back until there is content, so that a save to a pipe can still be retried.
        var buffered = new BufferedStream(target, PartBytes);
        var watched = new WatchedStream(buffered, FileAccess.Write);
        try
        {
            // These streams are not disposed after a failure, because that would write a valid ending after incomplete
            // content.
            var encrypted = generator.Open(watched, new byte[PartBytes]);
            var content = new PgpLiteralDataGenerator()
                .Open(encrypted, PgpLiteralData.Binary, name: "", DateTime.UnixEpoch, new byte[PartBytes]);
            write(content);
            content.Dispose();
            encrypted.Dispose();
            buffered.Flush();
        }
        catch (Exception) when (watched.Fault is not null)
        {
            watched.Fault.Throw();
        }
    }

    public void Decrypt(Stream stored, Action<Stream> read)
    {
        var watched = new WatchedStream(stored, FileAccess.Read);
        try
        {
            var message = Parse(() => FindEncryptedData(watched));
            var content = Parse(() => OpenContent(message.GetDataStreamRaw(key)));
            read(new ContentStream(content));

            // BouncyCastle returns altered content without an error. Only Verify detects it.
            if (!Parse(message.Verify) || watched.ReadByte() >= 0)
            {
                throw new DecryptionException();
            }
        }
        catch (Exception) when (watched.Fault is not null)
        {
            watched.Fault.Throw();
        }
    }

    // BouncyCastle reports invalid input with many exception types. A truncated message causes an IOException, which
    // callers would mistake for an outage.
    private static T Parse<T>(Func<T> step)
    {
        try
        {
            return step();
        }
        catch (Exception fault) when (fault is not (DecryptionException or OutOfMemoryException))
        {
            throw new DecryptionException(fault);
        }
    }

    private static PgpPbeEncryptedData FindEncryptedData(Stream stored)
    {
        var list = new PgpObjectFactory(stored).NextPgpObject() as PgpEncryptedDataList;
        var data = list?.GetEncryptedDataObjects().OfType<PgpPbeEncryptedData>().FirstOrDefault();
        return data is not null && data.IsIntegrityProtected() ? data : throw new DecryptionException();
    }

    private static Stream OpenContent(Stream decrypted)
    {
        var packet = new PgpObjectFactory(decrypted).NextPgpObject();

        // `gpg --symmetric` compresses by default.
        if (packet is PgpCompressedData compressed)
        {
            packet = new PgpObjectFactory(compressed.GetDataStream()).NextPgpObject();
        }

        return packet is PgpLiteralData literal ? literal.GetInputStream() : throw new DecryptionException();
    }

    private sealed class ContentStream(Stream content) : SequentialStream(FileAccess.Read)
    {
        public override int Read(Span<byte> buffer)
        {
            try
            {
                return buffer.IsEmpty ? 0 : content.Read(buffer);
            }
            catch (Exception fault) when (fault is not OutOfMemoryException)
            {
                throw new DecryptionException(fault);
            }
        }
    }

    // Remembers a failure of the underlying stream, which BouncyCastle may wrap or swallow. Without it, an outage would
    // look like damage, and a good backup would be deleted.
    private sealed class WatchedStream(Stream inner, FileAccess access) : SequentialStream(access)
    {
        public ExceptionDispatchInfo? Fault { get; private set; }

        public override int Read(Span<byte> buffer)
        {
            try
            {
                return inner.Read(buffer);
            }
            catch (Exception fault)
            {
                Fault ??= ExceptionDispatchInfo.Capture(fault);
                throw;
            }
        }

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            try
            {
                inner.Write(buffer);
            }
            catch (Exception fault)
            {
                Fault ??= ExceptionDispatchInfo.Capture(fault);
                throw;
            }
        }
    }
}
