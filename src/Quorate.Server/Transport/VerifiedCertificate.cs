namespace Quorate.Server;

/// <summary>
/// What a verified client certificate proves about a connection. The listener sets it as a feature of each request.
/// </summary>
/// <param name="CommonName">The user it names; null unless client certificate authentication is on.</param>
/// <param name="IsPeer">Whether it is a node's certificate that the peer port would accept from this address.</param>
internal sealed record VerifiedCertificate(string? CommonName, bool IsPeer)
{
    /// <summary>
    /// Whether the certificate can only belong to a cluster member, never to a client. Its holder may then make
    /// requests on behalf of other users.
    /// </summary>
    public bool IsMember { get; init; }

    /// <summary>The common name of a peer certificate, for the audit log.</summary>
    public string? PeerName { get; init; }

    /// <summary>
    /// A deferred DNS lookup that decides whether the certificate belongs to a peer; null if no lookup is needed.
    /// </summary>
    public Lazy<Task<VerifiedCertificate>>? PeerLookup { get; init; }
}
