namespace Quorate.Server.Transport.Http2;

/// <summary>
/// Whether gRPC load balancers should send calls to this member. They use an endpoint once they have received its
/// HTTP/2 server preface, so a member keeps them away by withholding the preface. A client that sends a request without
/// waiting for the preface always gets a response.
/// </summary>
internal enum Availability
{
    /// <summary>Connections get the preface at once.</summary>
    Serving,

    /// <summary>Established connections are drained, and new ones wait for the preface.</summary>
    CatchingUp,

    /// <summary>Established connections are drained, and new ones are closed without a preface.</summary>
    Excluded,
}
