using System.Net;
using Microsoft.AspNetCore.Http;
using Quorate.Server.Transport.Http2;

namespace Quorate.Server;

/// <summary>What the APIs give a <see cref="ClientListener"/>: their handlers and error formats.</summary>
/// <param name="Http2">The HTTP/2 handlers. The general handler among them serves HTTP/1.1 too.</param>
/// <param name="Reject">Responds to an HTTP/1.1 request on a connection that was not admitted.</param>
/// <param name="ErrorBody">The JSON body for a status with which Kestrel rejects a malformed request.</param>
/// <param name="RespondToStray">
/// Given a connection's first bytes, returns the response for a peer that has dialed this port by mistake. Returns null
/// if the bytes are not the peer protocol.
/// </param>
internal sealed record ListenerHandlers(
    Http2Handlers Http2, Func<HttpContext, Failure, Task> Reject, Func<int, byte[]> ErrorBody,
    Func<ReadOnlySpan<byte>, EndPoint?, byte[]?> RespondToStray);
