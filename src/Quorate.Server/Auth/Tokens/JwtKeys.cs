using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.IdentityModel.Tokens;

namespace Quorate.Server;

/// <summary>The keys of <see cref="JwtOptions"/>, loaded and checked against the signing method.</summary>
/// <param name="Method">The only accepted algorithm.</param>
/// <param name="Key">Verifies tokens, and signs them if <paramref name="CanSign"/>.</param>
/// <param name="CanSign">Whether the key is private or a shared secret.</param>
internal sealed record JwtKeys(string Method, SecurityKey Key, bool CanSign)
{
    private const string Public = "pub-key";
    private const string Private = "priv-key";
    private const string Supported = "use RS, PS, ES or HS with 256, 384 or 512, such as sign-method=ES256";
    private const int RsaBitsMin = 2048;
    private const int FileBytesMax = 1 << 20;

    /// <summary>Loads the key files.</summary>
    /// <exception cref="ArgumentException">The method or a key cannot be used.</exception>
    public static JwtKeys Load(JwtOptions options)
    {
        var method = options.SignMethod.ToUpperInvariant();
        if (method is not (['R' or 'P' or 'E' or 'H', 'S', .. "256" or "384" or "512"]))
        {
            throw Invalid(method == "EDDSA"
                ? $"sign-method=EdDSA is not supported; {Supported}"
                : $"unknown sign-method '{options.SignMethod}'; {Supported}");
        }

        var bits = method[2..] switch { "256" => 256, "384" => 384, _ => 512 };
        var key = method[0] == 'H' ? LoadSecret(options, method, bits) : LoadPair(options, method, bits);

        // Use a separate factory, because the default one caches signature providers for the whole process.
        key.CryptoProviderFactory = new CryptoProviderFactory { CacheSignatureProviders = false };
        return new JwtKeys(method, key, CanSign: !string.IsNullOrEmpty(options.PrivateKeyFile));
    }

    // As in etcd, every byte of the file is part of the secret, including a final newline.
    private static SymmetricSecurityKey LoadSecret(JwtOptions options, string method, int bits)
    {
        var path = options.PrivateKeyFile is { Length: > 0 } given
            ? given
            : throw Invalid($"{method} needs a shared secret; add {Private}=FILE");
        var secret = Read(Private, path);

        // RFC 7518, section 3.2: an HMAC key must be at least as long as the hash.
        return secret.Length >= bits / 8 ? new SymmetricSecurityKey(secret) : throw Invalid(
            $"{Private} {path} has {secret.Length} bytes, and {method} needs at least {bits / 8}; create a secret "
            + "with `openssl rand -base64 64`");
    }

    private static SecurityKey LoadPair(JwtOptions options, string method, int bits)
    {
        var privateKey = LoadKey(Private, options.PrivateKeyFile, method);
        var publicKey = LoadKey(Public, options.PublicKeyFile, method);
        var key = privateKey ?? publicKey
            ?? throw Invalid($"{method} needs a key; add {Private}=FILE, or {Public}=FILE to only verify tokens");
        if (publicKey is not null
            && !publicKey.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(key.ExportSubjectPublicKeyInfo()))
        {
            throw Invalid($"{Public} {options.PublicKeyFile} does not match {Private} {options.PrivateKeyFile}");
        }

        var path = privateKey is null ? options.PublicKeyFile : options.PrivateKeyFile;
        var curveBits = bits == 512 ? 521 : bits;
        return key switch
        {
            RSA { KeySize: >= RsaBitsMin } rsa => new RsaSecurityKey(rsa),
            RSA => throw Invalid($"the key in {path} has {key.KeySize} bits, and {method} needs at least {RsaBitsMin}"),
            ECDsa ec when ec.KeySize == curveBits => new ECDsaSecurityKey(ec),
            _ => throw Invalid($"the key in {path} has {key.KeySize} bits, and {method} needs the curve P-{curveBits}"),
        };
    }

    private static AsymmetricAlgorithm? LoadKey(string option, string? path, string method)
    {
        if (string.IsNullOrEmpty(path))
        {
            return null;
        }

        using var reader = new StreamReader(new MemoryStream(Read(option, path)));
        var text = reader.ReadToEnd();
        if (option == Private && text.Contains("ENCRYPTED", StringComparison.Ordinal))
        {
            throw Invalid($"{option} {path} is encrypted; decrypt it with `openssl pkey -in {path} -out NEW`");
        }

        var (label, pem) = FindPem(text, option) ?? throw Invalid(
            $"{option} {path} contains no {(option == Private ? "private key" : "public key or certificate")} in PEM "
            + "format, or it is damaged");
        var isEc = method[0] == 'E';
        try
        {
            AsymmetricAlgorithm key = isEc ? ECDsa.Create() : RSA.Create();
            if (label == "CERTIFICATE")
            {
                using var certificate = X509Certificate2.CreateFromPem(pem);
                key.ImportSubjectPublicKeyInfo(certificate.PublicKey.ExportSubjectPublicKeyInfo(), out _);
            }
            else
            {
                key.ImportFromPem(pem);
            }

            return key;
        }
        catch (Exception error) when (error is CryptographicException or ArgumentException)
        {
            throw Invalid($"{option} {path} is not a valid {(isEc ? "EC" : "RSA")} key, which {method} needs");
        }
    }

    // Finds the first PEM block of the kind that the option needs: a private key, or else a public key or certificate.
    // Other blocks are skipped, because one file may hold curve parameters, a certificate chain and a key.
    private static (string Label, string Pem)? FindPem(ReadOnlySpan<char> text, string option)
    {
        while (PemEncoding.TryFind(text, out var fields))
        {
            var label = text[fields.Label].ToString();
            if (option == Private
                ? label.EndsWith("PRIVATE KEY", StringComparison.Ordinal)
                : label.EndsWith("PUBLIC KEY", StringComparison.Ordinal) || label == "CERTIFICATE")
            {
                return (label, text[fields.Location].ToString());
            }

            text = text[fields.Location.End..];
        }

        return null;
    }

    private static byte[] Read(string option, string path)
    {
        try
        {
            using var file = File.OpenRead(path);
            var bytes = new byte[FileBytesMax];
            var length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
            return length < FileBytesMax ? bytes[..length] : throw Invalid($"{option} {path} is too large for a key");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw Invalid($"cannot read {option} {path}: {error.Message}");
        }
    }

    private static ArgumentException Invalid(string message) => new($"--auth-token: {message}");
}
