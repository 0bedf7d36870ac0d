using System.Text.RegularExpressions;

namespace Shared;

/// <summary>The content of a certificate, key or CRL file. Its setting and path are kept for error messages.</summary>
internal sealed partial record TlsFile(string Setting, string Path, byte[] Bytes)
{
    private const int BytesMax = 64 << 20;
    private const byte DerSequence = 0x30;

    /// <summary>Whether the content looks like binary DER, which includes PKCS#12.</summary>
    public bool IsDer => Bytes is [DerSequence, ..] && Bytes.AsSpan().IndexOf("-----BEGIN "u8) < 0;

    /// <summary>Whether the content came from a pipe, which can be read only once.</summary>
    public bool IsPipe { get; private init; }

    /// <summary>Reads a file, following symbolic links.</summary>
    /// <exception cref="IOException">It cannot be read.</exception>
    public static TlsFile Read(string setting, string path)
    {
        // Reject PEM text in place of a path, because errors show the path and would reveal a private key.
        if (path.Contains("-----BEGIN", StringComparison.Ordinal))
        {
            throw new IOException($"{setting} must be given as a path, not as PEM text.");
        }

        var file = new TlsFile(setting, path, []);
        try
        {
            // Without these share flags, Windows would not let another process replace the open file.
            using var stream = new FileStream(
                path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
            using var content = new MemoryStream();
            Span<byte> block = stackalloc byte[8192];
            while (content.Length <= BytesMax && stream.Read(block) is > 0 and var count)
            {
                content.Write(block[..count]);
            }

            if (content.Length <= BytesMax)
            {
                return file with { Bytes = content.ToArray(), IsPipe = !stream.CanSeek };
            }
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or ArgumentException)
        {
            var problem = fault switch
            {
                FileNotFoundException or DirectoryNotFoundException => "does not exist",
                _ when Directory.Exists(path) => "is a directory, not a file",
                UnauthorizedAccessException => "cannot be read: permission denied",
                _ => $"cannot be read: {fault.Message.TrimEnd('.')}",
            };
            throw file.Error(problem, fault);
        }

        throw file.Error($"is larger than {BytesMax >> 20} MiB");
    }

    /// <summary>Creates an error that names the setting and the file.</summary>
    public IOException Error(string problem, Exception? cause = null) => new($"{this} {problem}.", cause);

    /// <summary>The setting and the path.</summary>
    public override string ToString() => $"{Setting} {Path}";

    /// <summary>
    /// Returns the PEM blocks, ignoring the text between them, lines that start with <c>#</c>, byte order marks and
    /// white space. .NET's parser is not used because it skips damaged blocks, and so would accept a half-written
    /// certificate chain.
    /// </summary>
    /// <exception cref="IOException">The file is not PEM, or a block is damaged or encrypted.</exception>
    public List<(string Label, string Body)> Blocks()
    {
        if (IsDer)
        {
            throw Error("is binary (DER or PKCS#12), not PEM; convert it with `openssl x509 -inform der`, "
                + "`openssl pkey -inform der` or `openssl pkcs12 -nodes`");
        }

        using var reader = new StreamReader(new MemoryStream(Bytes));
        var text = Comments().Replace(reader.ReadToEnd().ReplaceLineEndings("\n"), "");
        var blocks = Block().Matches(text)
            .Select(static match => (Label: match.Groups[1].Value, End: match.Groups[3].Value, match.Groups[2].Value))
            .ToList();
        return blocks.Count == text.AsSpan().Count("-----BEGIN") && blocks.TrueForAll(static b => b.Label == b.End)
            ? blocks.ConvertAll(static block => (block.Label, block.Value))
            : throw Error("has an incomplete PEM block: its END line is missing or does not match");
    }

    /// <summary>Decodes the body of a block.</summary>
    /// <exception cref="IOException">It is not base64.</exception>
    public byte[] Decode((string Label, string Body) block)
    {
        try
        {
            return Convert.FromBase64String(string.Concat(block.Body.Where(static c => !char.IsWhiteSpace(c))));
        }
        catch (FormatException)
        {
            throw Error($"has a damaged {block.Label} block: it is not valid base64");
        }
    }

    [GeneratedRegex(@"^[ \t]*#.*$", RegexOptions.Multiline)]
    private static partial Regex Comments();

    // The body may have single hyphens, as in the "Proc-Type" header of an encrypted key.
    [GeneratedRegex("-----BEGIN ([A-Z0-9 ]+)-----((?>[^-]+|-(?!----))*)-----END ([A-Z0-9 ]+)-----")]
    private static partial Regex Block();
}
