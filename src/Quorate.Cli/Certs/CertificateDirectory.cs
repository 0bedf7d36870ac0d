using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Server;
using Shared;

namespace Quorate.Cli.Certs;

/// <summary>A file that is about to be written.</summary>
/// <param name="Path">The file's path.</param>
/// <param name="Pem">The content, without a final line feed.</param>
/// <param name="IsKey">Whether only its owner may read it.</param>
/// <param name="Replaces">Whether it replaces an existing file, which a key never does.</param>
internal sealed record PemFile(string Path, string Pem, bool IsKey, bool Replaces = false);

/// <summary>Reads and writes the PEM files of a CA and its certificates.</summary>
internal sealed class CertificateDirectory(string path)
{
    public const string AuthorityStem = "ca";
    private const string CertificateExtension = ".crt";

    /// <summary>The path as the user gave it, so that printed commands stay short.</summary>
    public string Path { get; } = path;

    public string AuthorityFile => CertificateFile(AuthorityStem);

    public string RevocationFile => System.IO.Path.Join(Path, $"{AuthorityStem}.crl");

    public string CertificateFile(string stem) => System.IO.Path.Join(Path, stem + CertificateExtension);

    public string KeyFile(string stem) => System.IO.Path.Join(Path, $"{stem}.key");

    /// <summary>
    /// Lists the subjects that have a certificate in this directory: nodes first, then clients. The host lists of the
    /// returned nodes are empty.
    /// </summary>
    public IReadOnlyList<CertificateSubject> List() =>
    [
        .. Names(CertificateSubject.NodePrefix).Select(name => CertificateSubject.Node(name, [])),
        .. Names(CertificateSubject.ClientPrefix).Where(name => name != CertificateSubject.NodeCommonName)
            .Select(CertificateSubject.Client),
    ];

    /// <summary>Returns null if the file does not exist.</summary>
    public X509Certificate2? ReadCertificate(string stem) => Read(
        CertificateFile(stem), "a PEM certificate", static file => CertificateFiles.LoadCertificates(file)[0]);

    /// <summary>Returns null if the file does not exist.</summary>
    public AsymmetricAlgorithm? ReadKey(string stem) =>
        Read(KeyFile(stem), "an unencrypted EC or RSA private key in PEM format", CertificateFiles.LoadKey);

    /// <summary>Returns null if the file does not exist.</summary>
    /// <exception cref="IOException">The revocation list is invalid, or belongs to another CA.</exception>
    public RevocationList? ReadRevocations(X509Certificate2 authority)
    {
        var file = System.IO.Path.Exists(RevocationFile) ? TlsFile.Read("the revocation list", RevocationFile) : null;
        return file is null ? null
            : RevocationList.Load(file) is [var list] && list.IsFrom(authority) ? list
            : throw file.Error($"must contain one list, from {AuthorityFile}");
    }

    /// <summary>Writes each file atomically. If one fails, the files that this call created are removed.</summary>
    /// <exception cref="CommandException">A file could not be written.</exception>
    public void Write(IReadOnlyList<PemFile> files)
    {
        var written = new List<PemFile>();
        try
        {
            // Write new files first: if a later write fails they can be deleted, but a replaced certificate cannot be
            // restored.
            foreach (var file in files.OrderBy(file => file.Replaces))
            {
                Directory.CreateDirectory(Path);
                WriteAsync(file).GetAwaiter().GetResult();
                written.Add(file);
            }
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            foreach (var file in written.Where(file => !file.Replaces))
            {
                File.Delete(file.Path);
            }

            var renewed = written.Where(file => file.Replaces).Select(file => file.Path).ToArray();
            var result = renewed.Length == 0 ? "nothing was changed" : $"renewed only {string.Join(", ", renewed)}";
            throw new CommandException($"cannot write to {Path}: {fault.Message.TrimEnd('.')}; {result}");
        }
    }

    private static Task WriteAsync(PemFile file)
    {
        var full = System.IO.Path.GetFullPath(file.Path);
        return file.Replaces
            ? DurableFile.ReplaceAsync(full, FillAsync, SetMode)
            : DurableFile.CreateAsync(full, FillAsync, SetMode);

        void SetMode(FileStream stream)
        {
            if (!file.IsKey && !OperatingSystem.IsWindows())
            {
                File.SetUnixFileMode(
                    stream.SafeFileHandle,
                    UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead);
            }
        }

        Task FillAsync(Stream stream)
        {
            stream.Write(Encoding.ASCII.GetBytes($"{file.Pem}\n"));
            return Task.CompletedTask;
        }
    }

    private static T? Read<T>(string file, string expected, Func<TlsFile, T> parse)
        where T : class
    {
        try
        {
            return System.IO.Path.Exists(file) ? parse(TlsFile.Read("", file)) : null;
        }
        catch (IOException fault)
        {
            throw new CommandException(fault.InnerException is UnauthorizedAccessException && File.Exists(file)
                ? $"cannot read {file}: permission denied; run this command as the file's owner"
                : $"{file} is not {expected}; restore it, or move it away to get a new one");
        }
    }

    private IEnumerable<string> Names(string prefix) => Directory.Exists(Path)
        ? Directory.EnumerateFiles(Path, $"{prefix}*{CertificateExtension}")
            .Select(file => System.IO.Path.GetFileNameWithoutExtension(file)[prefix.Length..])
            .Where(SubjectParser.IsValidName)
            .Order(StringComparer.Ordinal)
        : [];
}
