using System.Text;
using System.Text.RegularExpressions;
using Quorate.Cli.Errors;

namespace Quorate.Cli.Encryption;

/// <summary>
/// Reads the key for backups, which is the first line of a file. It accepts only files from which
/// <c>gpg --passphrase-file</c> reads the same key. Its errors never quote the content.
/// </summary>
internal static partial class BackupKeyFile
{
    public const string Flag = "backup-key-file";
    public const string Variable = "QUORATE_BACKUP_KEY_FILE";

    /// <summary>The advice for a file whose first line is no secret.</summary>
    public const string WhatKeyIs =
        "the key is a shared secret that both encrypts and decrypts, not a public key; put only that in the file, or "
        + HowToCreate;

    private const int KeyBytesMin = 32, KeyBytesMax = 1024;
    private const string HowToCreate = "create a new key with `openssl rand -hex 32`";

    /// <param name="source">The flag, variable or line that names the file.</param>
    /// <param name="path">The file, which may be a pipe.</param>
    /// <exception cref="CommandException">The file cannot be read, or has no valid key.</exception>
    public static OpenPgpCipher Load(string source, string path)
    {
        var content = ReadStart(source, path);
        var end = content.IndexOf((byte)'\n');
        var key = end < 0 ? content : content[..end];
        var rest = Encoding.Latin1.GetString(content[key.Length..]).Trim();
        if (FindFault(key, hasMoreLines: rest.Length > 0) is { } fault)
        {
            throw CommandException.Usage($"{source} {path} {fault}");
        }

        var firstLine = PublicLine.Describe(Encoding.ASCII.GetString(key), rest);
        return new OpenPgpCipher(key.ToArray())
        {
            Exposure = firstLine is null ? null : $"uses its first line as the key, and that is {firstLine}",
            HasIgnoredLines = rest.Length > 0,
        };
    }

    private static string? FindFault(ReadOnlySpan<byte> key, bool hasMoreLines) => key switch
    {
        [0xef, 0xbb, 0xbf, ..] or [0xff, 0xfe, ..] or [0xfe, 0xff, ..] =>
            "starts with a byte order mark, which gpg would read as part of the key; save it as ASCII",
        [.., (byte)'\r'] =>
            "has a carriage return, which gpg would read as part of the key; save it with Unix line endings (LF)",
        _ when key.ContainsAnyExceptInRange((byte)' ', (byte)'~') =>
            $"has a character in its first line that is not printable ASCII; save it as ASCII, or {HowToCreate}",

        // The space would be lost when the key is copied to a safe place.
        [(byte)' ', ..] or [.., (byte)' '] => "has a space at the start or the end of its first line; remove it",

        // A comment or a PEM header may be long enough, but anyone could guess it.
        _ when hasMoreLines && key.Contains((byte)' ') =>
            $"seems to start with a comment or a header, but its first line is the key; {WhatKeyIs}",
        { Length: < KeyBytesMin or > KeyBytesMax } =>
            $"must have a key of {KeyBytesMin} to {KeyBytesMax} characters in its first line; {HowToCreate}",
        _ => null,
    };

    private static ReadOnlySpan<byte> ReadStart(string source, string path)
    {
        try
        {
            using var file = new FileStream(
                path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
            var start = new byte[2 * KeyBytesMax];
            return start.AsSpan(0, file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false));
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw CommandException.Usage(fault switch
            {
                _ when HexOrBase64().IsMatch(path) => $"{source} must be the path of a file, not the key itself",
                FileNotFoundException or DirectoryNotFoundException => $"{source} {path} does not exist",
                _ when Directory.Exists(path) => $"{source} {path} is a directory, not a file",
                UnauthorizedAccessException => $"{source} {path} cannot be read: permission denied",
                _ => $"{source} {path} cannot be read: {fault.Message}",
            });
        }
    }

    // Without its padding, base64 with a slash cannot be told from a path.
    [GeneratedRegex(@"^([A-Za-z0-9+]{32,}|[A-Za-z0-9+/]{32,}==?)\z")]
    private static partial Regex HexOrBase64();
}
