using System.Text;
using Quorate.Cli.Encryption;

namespace Quorate.Cli.Tests.Backups;

/// <summary>A key for backups, and its id as <c>sha256sum</c> computes it.</summary>
internal sealed record TestKey(string Text, string Id)
{
    public static TestKey Current { get; } = new("the-current-key-of-the-tests-0123456789", "ecfdcaf2");

    public static TestKey Other { get; } = new("another-key-of-the-tests-9876543210", "80763526");

    private OpenPgpCipher Cipher => new(Encoding.ASCII.GetBytes(Text));

    /// <summary>Creates a key file, and returns its path.</summary>
    public string WriteTo(string folder)
    {
        var path = Path.Combine(folder, $"{Id}.key");
        File.WriteAllText(path, $"{Text}\n");
        return path;
    }

    public byte[] Encrypt(byte[] content)
    {
        var stored = new MemoryStream();
        Cipher.Encrypt(stored, target => target.Write(content));
        return stored.ToArray();
    }

    public byte[] Decrypt(byte[] stored)
    {
        var content = new MemoryStream();
        Cipher.Decrypt(new MemoryStream(stored), source => source.CopyTo(content));
        return content.ToArray();
    }
}
