using System.Net;

namespace Quorate.Server.Transport.Http2;

/// <summary>What the requests of one connection share.</summary>
/// <param name="Remote">The client's address.</param>
/// <param name="Sender">Sends responses.</param>
/// <param name="Unsent">Tracks the responses that have not been sent yet.</param>
/// <param name="Work">Runs work that is too slow for the I/O thread.</param>
internal sealed record Http2Client(IPEndPoint Remote, Http2Sender Sender, SendBacklog Unsent, WorkQueue Work)
{
    /// <summary>The error for every request on this connection, if the connection was not admitted.</summary>
    public Failure? Rejection { get; init; }

    /// <summary>Whether the connection uses TLS.</summary>
    public bool IsTls { get; init; }

    /// <summary>The client's verified certificate; null if it presented none, or one that was not verified.</summary>
    public VerifiedCertificate? Certificate { get; init; }

    /// <summary>
    /// Limits how many large messages are received at once. Clients interleave their streams, so all messages would
    /// otherwise be partly buffered at the same time.
    /// </summary>
    public SemaphoreSlim LargeMessages { get; } = new(32);
}
