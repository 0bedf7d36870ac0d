namespace Quorate.Server;

/// <summary>
/// Encrypts backups with one symmetric key. Neither method disposes the stream that it is given, and both pass on the
/// exceptions of that stream and of their callback unchanged.
/// </summary>
internal interface IBackupCipher
{
    /// <summary>Eight hexadecimal digits that identify the key, and are safe to show.</summary>
    string KeyId { get; }

    /// <summary>Why others may know the key, as a clause about its file; null if it seems to be a secret.</summary>
    string? Exposure => null;

    /// <summary>Whether the key's file has further lines, which are ignored.</summary>
    bool HasIgnoredLines => false;

    /// <summary>Encrypts what <paramref name="write"/> writes. If that throws, the output stays incomplete.</summary>
    void Encrypt(Stream target, Action<Stream> write);

    /// <summary>
    /// Passes the decrypted content to <paramref name="read"/>, and then checks its integrity. The content may have
    /// been altered, so the caller must not act on it until this method has returned.
    /// </summary>
    /// <exception cref="DecryptionException">The key is wrong, or the data is damaged.</exception>
    void Decrypt(Stream stored, Action<Stream> read);
}

/// <summary>The key is wrong, or the encrypted data is damaged. The two cannot be told apart.</summary>
internal sealed class DecryptionException(Exception? cause = null)
    : Exception("the key is wrong, or the data is damaged", cause);
