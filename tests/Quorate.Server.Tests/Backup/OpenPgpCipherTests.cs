using System.Text;
using Org.BouncyCastle.Bcpg;
using Org.BouncyCastle.Bcpg.OpenPgp;
using Quorate.Cli.Encryption;

namespace Quorate.Server.Tests.Backup;

public sealed class OpenPgpCipherTests
{
    private const int PartBytes = 64 << 10;
    private const string Key = "0123456789abcdef0123456789abcdef";
    private static readonly OpenPgpCipher Cipher = new(Encoding.ASCII.GetBytes(Key));

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(PartBytes - 6)]
    [InlineData(PartBytes)]
    [InlineData((3 * PartBytes) + 1)]
    public void Content_of_any_length_is_decrypted_only_with_its_key(int length)
    {
        var content = RandomBytes(length);

        var stored = Encrypt(content);

        Assert.Equal(content, Decrypt(stored));
        Assert.NotEqual(stored, Encrypt(content));
        Assert.Throws<DecryptionException>(() => Decrypt(stored, new OpenPgpCipher(new byte[32])));
    }

    [Fact]
    public void Change_to_any_byte_that_affects_the_content_is_detected()
    {
        // The version of the encrypted packet is outside of the integrity check, and BouncyCastle ignores it.
        const int versionAt = 17;
        var content = RandomBytes(40);
        var stored = Encrypt(content);

        Assert.All(
            Enumerable.Range(0, stored.Length).Where(static at => at != versionAt),
            at => Assert.Throws<DecryptionException>(() => Decrypt(Flip(at))));
        Assert.Equal(content, Decrypt(Flip(versionAt)));

        byte[] Flip(int at) => [.. stored[..at], (byte)(stored[at] ^ 1), .. stored[(at + 1)..]];
    }

    [Fact]
    public void Truncated_or_extended_message_is_reported_as_damage_and_not_as_an_outage()
    {
        var (small, large) = (Encrypt(RandomBytes(40)), Encrypt(RandomBytes(2 * PartBytes)));
        byte[][] damaged =
        [
            .. Enumerable.Range(0, small.Length).Select(length => small[..length]),
            .. Enumerable.Range(PartBytes + 10, 15).Select(length => large[..length]),
            large[..^1], [.. small, 0], [.. small, .. small],
        ];

        Assert.All(damaged, stored => Assert.Throws<DecryptionException>(() => Decrypt(stored)));
    }

    [Fact]
    public void Integrity_is_checked_even_if_the_reader_stops_early()
    {
        var stored = Encrypt(RandomBytes(PartBytes));
        stored[^100] ^= 1;

        Assert.Throws<DecryptionException>(() => Cipher.Decrypt(new MemoryStream(stored), static _ => { }));
    }

    [Fact]
    public void Message_without_an_integrity_packet_is_rejected_before_it_is_read()
    {
        var stored = new MemoryStream();
        var generator = new PgpEncryptedDataGenerator(SymmetricKeyAlgorithmTag.Aes256, withIntegrityPacket: false);
        generator.AddMethod(Key.ToCharArray(), HashAlgorithmTag.Sha256);
        using (var encrypted = generator.Open(stored, new byte[PartBytes]))
        {
            new PgpLiteralDataGenerator().Open(encrypted, PgpLiteralData.Binary, "", 0, DateTime.UnixEpoch).Dispose();
        }

        Assert.Throws<DecryptionException>(
            () => Cipher.Decrypt(new MemoryStream(stored.ToArray()), static _ => Assert.Fail("It was read.")));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    [InlineData(100)]
    [InlineData(PartBytes + 100)]
    [InlineData(2 * PartBytes)]
    public void Outage_of_the_storage_is_passed_on_and_not_reported_as_damage(int goodBytes)
    {
        var content = RandomBytes(2 * PartBytes);
        foreach (var outage in (Exception[])[new EndOfStreamException(), new OperationCanceledException()])
        {
            using var source = new FailingStream(new MemoryStream(Encrypt(content)), goodBytes, outage);
            using var target = new FailingStream(new MemoryStream(), goodBytes, outage);

            Assert.Same(outage, Record.Exception(() => Cipher.Decrypt(source, one => one.CopyTo(Stream.Null))));
            Assert.Same(outage, Record.Exception(() => Cipher.Encrypt(target, one => one.Write(content))));
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3 * PartBytes)]
    public void Failed_write_leaves_no_valid_message(int writtenBytes)
    {
        var stored = new MemoryStream();

        Assert.Throws<TimeoutException>(() => Cipher.Encrypt(stored, target =>
        {
            target.Write(RandomBytes(writtenBytes));
            target.Flush();
            throw new TimeoutException();
        }));

        // `snapshot save` retries into the same pipe if no content has arrived, so nothing may precede the content.
        Assert.Equal(writtenBytes == 0, stored.Length == 0);
        Assert.Throws<DecryptionException>(() => Decrypt(stored.ToArray()));
    }

    private static byte[] Encrypt(byte[] content)
    {
        var stored = new MemoryStream();
        Cipher.Encrypt(stored, target => target.Write(content));
        return stored.ToArray();
    }

    private static byte[] Decrypt(byte[] stored, OpenPgpCipher? cipher = null)
    {
        var content = new MemoryStream();
        (cipher ?? Cipher).Decrypt(new MemoryStream(stored), source => source.CopyTo(content));
        return content.ToArray();
    }

    private static byte[] RandomBytes(int length)
    {
        var bytes = new byte[length];
        new Random(length).NextBytes(bytes);
        return bytes;
    }

    private sealed class FailingStream(MemoryStream inner, int goodBytes, Exception fault)
        : SequentialStream(FileAccess.ReadWrite)
    {
        private int BytesLeft => goodBytes - (int)inner.Position;

        public override int Read(Span<byte> buffer) =>
            BytesLeft > 0 ? inner.Read(buffer[..Math.Min(buffer.Length, BytesLeft)]) : throw fault;

        public override void Write(ReadOnlySpan<byte> buffer) =>
            inner.Write(buffer.Length <= BytesLeft ? buffer : throw fault);
    }
}
