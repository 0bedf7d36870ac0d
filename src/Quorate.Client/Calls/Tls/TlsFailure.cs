namespace Quorate.Client.Calls.Tls;

/// <summary>A TLS connection failed for a known reason that a retry will not fix.</summary>
internal sealed class TlsFailure(string message, Exception? cause = null) : IOException(message, cause)
{
    /// <summary>
    /// Whether the reason is only inferred, because the member closed the connection without sending a TLS alert.
    /// </summary>
    public bool IsInferred { get; init; }

    /// <summary>Creates the error for a connection on which only one side uses TLS.</summary>
    public static TlsFailure WrongScheme(EndpointAddress address)
    {
        var url = new UriBuilder(address.Url) { Scheme = address.IsTls ? "http" : "https", Port = address.Url.Port };
        var other = (address with { Url = url.Uri }).ToName(defaultsToTls: true);
        return new($"the server {(address.IsTls ? "does not use" : "expects")} TLS on this port; connect to {other}");
    }
}
