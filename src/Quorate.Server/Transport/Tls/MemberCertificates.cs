namespace Quorate.Server;

/// <summary>
/// Remembers the identity (subject and SANs) of each certificate that a member has presented at its peer URL. A renewed
/// certificate with the same identity is recognized without a new peer handshake. Thread-safe.
/// </summary>
internal sealed class MemberCertificates
{
    private const int IdentitiesMax = 1024;

    private readonly Lock _gate = new();
    private readonly List<(string, string)> _identities = [];

    /// <summary>Whether two certificates have the same subject and SANs.</summary>
    public static bool HaveSameIdentity(PresentedCertificate one, PresentedCertificate other) =>
        IdentityOf(one) == IdentityOf(other);

    /// <summary>
    /// Records a verified certificate's identity. If the list is full, drops the least recently seen identity.
    /// </summary>
    public void Add(PresentedCertificate certificate)
    {
        var identity = IdentityOf(certificate);
        lock (_gate)
        {
            if (!_identities.Remove(identity) && _identities.Count == IdentitiesMax)
            {
                _identities.RemoveAt(0);
            }

            _identities.Add(identity);
        }
    }

    /// <summary>Whether a verified certificate has the identity of a member.</summary>
    public bool Contains(PresentedCertificate certificate)
    {
        lock (_gate)
        {
            return _identities.Contains(IdentityOf(certificate));
        }
    }

    private static (string, string) IdentityOf(PresentedCertificate certificate) =>
        (certificate.Leaf.Subject, certificate.Hosts);
}
