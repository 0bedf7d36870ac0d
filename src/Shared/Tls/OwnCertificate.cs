using System.Collections.ObjectModel;
using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Runtime.Versioning;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Shared;

/// <summary>Converts the local certificate to the form that the platform's TLS library needs.</summary>
internal static class OwnCertificate
{
    /// <summary>Creates a context that sends the leaf and then the other certificates, in their order.</summary>
    /// <param name="leaf">The certificate with its private key.</param>
    /// <param name="chain">The certificates to send. They may include the leaf.</param>
    public static SslStreamCertificateContext CreateContext(X509Certificate2 leaf, X509Certificate2Collection chain)
    {
        UserStores.Prepare();
        X509Certificate2[] others = [.. chain.Where(one => !CertificateRules.AreSame(one, leaf))];
        if (OperatingSystem.IsWindows())
        {
            // SChannel always builds the chain itself from a certificate store. Create adds the intermediates to that
            // store.
            return SslStreamCertificateContext.Create(WithKeyContainer(leaf), [.. others], offline: true);
        }

        var built = Create();
        if (others.Length == 0 || others.SequenceEqual(built.IntermediateCertificates))
        {
            return built;
        }

        // .NET sends only one certificate path, but the remote side may need another, such as one through a
        // cross-signed CA. So send all intermediates, and fall back to the single path if the TLS library rejects one
        // of them.
        var whole = Create();
        return TrySetIntermediates(whole, others) && HandshakeProbe.Run(whole) is null ? whole : built;

        SslStreamCertificateContext Create() => SslStreamCertificateContext.Create(leaf, [.. others], offline: true);
    }

    private static bool TrySetIntermediates(SslStreamCertificateContext context, X509Certificate2[] intermediates)
    {
        try
        {
            IntermediatesOf(context) = intermediates.AsReadOnly();
            return true;
        }
        catch (MissingMemberException)
        {
            return false;
        }
    }

    // .NET has no public way to set the intermediate certificates. A test fails if a new runtime renames the field.
    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "<IntermediateCertificates>k__BackingField")]
    private static extern ref ReadOnlyCollection<X509Certificate2> IntermediatesOf(SslStreamCertificateContext context);

    // SChannel signs in another process, so it cannot use a key that exists only in memory. A PKCS#12 import puts the
    // key in a temporary container. macOS needs no such step: CopyWithPrivateKey creates a temporary keychain.
    [SupportedOSPlatform("windows")]
    private static X509Certificate2 WithKeyContainer(X509Certificate2 leaf)
    {
        using var key = (AsymmetricAlgorithm?)leaf.GetRSAPrivateKey() ?? leaf.GetECDsaPrivateKey();
        if (key is not (RSACng { Key.IsEphemeral: true } or ECDsaCng { Key.IsEphemeral: true }))
        {
            return leaf;
        }

        var exported = leaf.Export(X509ContentType.Pkcs12);
        try
        {
            return X509CertificateLoader.LoadPkcs12(exported, password: null, X509KeyStorageFlags.UserKeySet);
        }
        catch (CryptographicException)
        {
            // Fall back to the machine's key store, because a service account may have no user profile.
            return X509CertificateLoader.LoadPkcs12(exported, password: null, X509KeyStorageFlags.MachineKeySet);
        }
        finally
        {
            CryptographicOperations.ZeroMemory(exported);
        }
    }
}
