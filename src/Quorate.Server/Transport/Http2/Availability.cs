namespace Quorate.Server.Transport.Http2;

/// <summary>
/// Whether gRPC load balancers should send calls to this member. They use an endpoint once they have received its
/// HTTP/2 server preface, so a member keeps them away by withholding the preface. A client that sends a request without
/// waiting for the preface always gets a response.
/// </summary>
internal enum Availability
{
    /// <summary>New connections get the HTTP/2 server preface at once, so load balancers use this member.</summary>
    Serving,

    /// <summary>
    /// Established connections are drained. New ones stay open, but their HTTP/2 server preface is withheld.
    /// </summary>
    CatchingUp,

    /// <summary>Established connections are drained. New ones are closed without an HTTP/2 server preface.</summary>
    Excluded,
}
