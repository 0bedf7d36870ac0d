using Quorate.Client.Admin;

namespace Quorate.Client.Calls.Tls;

/// <summary>
/// An attempt that failed because of TLS. The client tries the other endpoints, but does not wait for this one to
/// recover.
/// </summary>
/// <param name="Failure">The reason.</param>
/// <param name="IsHttp">Whether the attempt used the HTTP admin API rather than gRPC.</param>
internal sealed record TlsFault(TlsFailure Failure, bool IsHttp) : ICallFault
{
    public QuorateErrorReason Reason => QuorateErrorReason.TlsHandshakeFailed;

    public bool IsNotDone => true;

    public bool IsTransient => true;

    public string? ServerMessage => null;

    public Exception? TransportError => null;

    public QuorateException ToException(Endpoint asked) =>
        new(Reason, $"cannot connect to {asked.Name}: {Failure.Message}", Failure)
        {
            Endpoint = asked.Name,
            Details = IsHttp ? new ErrorDetails("tls_handshake_failed") : null,
        };

    public QuorateException ToUnknownOutcome(Endpoint asked) => ToException(asked);
}
