namespace Quorate.Server;

/// <summary>
/// What a verified client certificate proves about a connection. The listener sets it as a feature of each request.
/// </summary>
/// <param name="CommonName">The user it names; null unless client certificate authentication is on.</param>
/// <param name="IsPeer">Whether it is a node's certificate that the peer port would accept from this address.</param>
internal sealed record VerifiedCertificate(string? CommonName, bool IsPeer)
{
    /// <summary>
    /// Whether this is a peer certificate that no client can have, so that its holder may act for other users.
    /// </summary>
    public bool IsMember { get; init; }

    /// <summary>The common name of a peer certificate, for the audit log.</summary>
    public string? PeerName { get; init; }

    /// <summary>Checks through DNS whether the certificate belongs to a peer; null if that is already known.</summary>
    public Lazy<Task<VerifiedCertificate>>? PeerLookup { get; init; }
}
