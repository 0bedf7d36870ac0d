namespace Quorate.Server.Transport.Http2;

/// <summary>
/// What a member signals to gRPC load balancers, which send calls to every endpoint whose server preface they have
/// received. A client that sends a request without waiting for the preface always gets a response.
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
