using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Shared;

/// <summary>Loads certificates and keys from PEM files.</summary>
internal static class CertificateFiles
{
    /// <summary>Loads all certificates in a file; there is at least one.</summary>
    /// <exception cref="IOException">There is none, or one is invalid.</exception>
    public static X509Certificate2Collection LoadCertificates(TlsFile file)
    {
        var blocks = file.Blocks();
        try
        {
            X509Certificate2Collection certificates =
            [
                .. blocks.Where(static block => block.Label is "CERTIFICATE" or "X509 CERTIFICATE")
                    .Select(block => X509CertificateLoader.LoadCertificate(file.Decode(block))),
            ];
            return certificates.Count > 0 ? certificates : throw Missing(file, blocks, "CERTIFICATE");
        }
        catch (CryptographicException)
        {
            throw file.Error("has a damaged CERTIFICATE block: it is not an X.509 certificate");
        }
    }

    /// <summary>Loads a certificate with its key and its intermediate certificates.</summary>
    /// <exception cref="IOException">A file is invalid, or the key does not match.</exception>
    public static SslStreamCertificateContext LoadKeyPair(
        TlsFile certificateFile, TlsFile keyFile, X509Certificate2Collection? moreIntermediates = null)
    {
        var chain = LoadCertificates(certificateFile);
        using var key = LoadKey(keyFile);
        var leaf = chain.Select(certificate => WithKey(certificate, key)).FirstOrDefault(static one => one is not null)
            ?? throw keyFile.Error($"does not match the certificate in {certificateFile}");
        return OwnCertificate.CreateContext(leaf, [.. chain, .. moreIntermediates ?? []]);
    }

    /// <summary>Creates the error for a file that has no PEM block of the expected type.</summary>
    public static IOException Missing(TlsFile file, List<(string Label, string Body)> blocks, string label) =>
        file.Error(file.Bytes.Length == 0 ? "is empty"
            : blocks.Count == 0 ? $"is not a PEM file: it has no line -----BEGIN {label}-----"
            : $"has no {label} block, only {string.Join(", ", blocks.Select(static block => block.Label).Distinct())}");

    /// <summary>Loads the first private key in a file.</summary>
    /// <exception cref="IOException">There is none, or it is invalid or encrypted.</exception>
    public static AsymmetricAlgorithm LoadKey(TlsFile file)
    {
        var blocks = file.Blocks();
        var block = blocks.Find(static block => block.Label.EndsWith("PRIVATE KEY", StringComparison.Ordinal));
        if (block.Label is null)
        {
            throw Missing(file, blocks, "PRIVATE KEY");
        }

        if (block.Label == "ENCRYPTED PRIVATE KEY" || block.Body.Contains(",ENCRYPTED", StringComparison.Ordinal))
        {
            throw file.Error("is encrypted; remove the passphrase with `openssl pkey -in FILE -out NEW_FILE`");
        }

        // Try every key format regardless of the PEM label, because some tools write the wrong label.
        var der = file.Decode(block);
        return Import(RSA.Create(), key => key.ImportPkcs8PrivateKey(der, out _))
            ?? Import(ECDsa.Create(), key => key.ImportPkcs8PrivateKey(der, out _))
            ?? Import(RSA.Create(), key => key.ImportRSAPrivateKey(der, out _))
            ?? Import(ECDsa.Create(), key => key.ImportECPrivateKey(der, out _))
            ?? throw file.Error("is not an RSA or ECDSA key in PKCS#1, SEC1 or PKCS#8 format (Ed25519 is unsupported)");
    }

    private static AsymmetricAlgorithm? Import<T>(T key, Action<T> import)
        where T : AsymmetricAlgorithm
    {
        try
        {
            import(key);
            return key;
        }
        catch (Exception fault) when (fault is CryptographicException or PlatformNotSupportedException)
        {
            key.Dispose();
            return null;
        }
    }

    private static X509Certificate2? WithKey(X509Certificate2 certificate, AsymmetricAlgorithm key)
    {
        try
        {
            return key is RSA rsa ? certificate.CopyWithPrivateKey(rsa) : certificate.CopyWithPrivateKey((ECDsa)key);
        }
        catch (Exception fault) when (fault is ArgumentException or CryptographicException)
        {
            return null;
        }
    }
}
