using System.Net.Security;
using System.Security.Authentication;
using Quorate.Client.Admin;

namespace Quorate.Client.Calls.Tls;

/// <summary>
/// Finds out whether TLS is why an attempt failed. A member that closes a connection without a response may be
/// restarting, expect the other protocol, or reject the client certificate, which in TLS 1.3 happens after the client
/// has finished its handshake. A new connection that carries no request and no credentials tells these apart.
/// </summary>
internal sealed class TlsDiagnosis(EndpointAddress address, QuorateClientOptions options, Traffic traffic)
{
    private const int SettingsFrame = 4;

    // The HTTP/2 preface and an empty SETTINGS frame.
    private static readonly byte[] Preface = [.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, 0, 0, 0, 4, 0, 0, 0, 0, 0];

    private static readonly TimeSpan ReconnectTime = TimeSpan.FromSeconds(15);

    /// <summary>The connections to all endpoints that the client may fail over to.</summary>
    public Traffic[] Cluster { get; set; } = [traffic];

    // A connection reset looks like a rejected certificate, and is far more likely just after a working connection
    // broke. Test connections would also add to the load while all clients reconnect.
    private bool IsReconnecting => Array.Exists(Cluster, static one => one.HasLostConnectionWithin(ReconnectTime));

    /// <summary>Returns a <see cref="TlsFault"/> if TLS is the cause, and otherwise the same fault.</summary>
    /// <param name="fault">The failed attempt.</param>
    /// <param name="mayProbePlaintext">Whether to check if a plaintext endpoint expects TLS.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async ValueTask<ICallFault> ExplainAsync(
        ICallFault fault, bool mayProbePlaintext, CancellationToken cancellationToken)
    {
        // If there was no response, open a test connection to check for a TLS problem. Skip this for a write sent over
        // plaintext HTTP: a Quorate port that expects TLS would have responded, so TLS cannot be the cause.
        var failure = CallFault.Find<TlsFailure>(fault.TransportError);
        var isHttpWrite = fault is HttpFault { IsWrite: true };
        var mayProbe = address.IsTls || (mayProbePlaintext && !isHttpWrite);

        // IsReconnecting means that a working connection broke recently, which makes a reset likelier than a TLS error.
        var isUnexplainedSilence =
            failure is null && CallFault.Find<NoResponseException>(fault.TransportError) is not null && !IsReconnecting;
        if (isUnexplainedSilence && mayProbe)
        {
            failure = await ProbeAsync(cancellationToken).ConfigureAwait(false);

            // Check again, because a working connection may have been reset during the probe.
            if (failure is { IsInferred: true } && IsReconnecting)
            {
                return fault;
            }
        }

        // Without a TLS alert, TLS is only the suspected cause. An HTTP/1.1 write may still have been applied, so keep
        // its original error. HTTP/2 has no such risk: a server sends SETTINGS before it handles any request, so a
        // server that sent nothing has applied nothing.
        if (failure is null || (failure.IsInferred && isHttpWrite))
        {
            return fault;
        }

        return new TlsFault(failure, IsHttp: fault is HttpFault);
    }

    private async Task<TlsFailure?> ProbeAsync(CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(traffic.AllowForDistance(options.ConnectTimeout));
        try
        {
            return await (address.IsTls ? ProbeTlsAsync(limit.Token) : ProbePlaintextAsync(limit.Token))
                .ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return e as TlsFailure;
        }
    }

    // Returns null if the test connection shows no TLS problem. In TLS 1.3 a server rejects a client certificate after
    // the handshake, so only a response proves that it was accepted.
    private async Task<TlsFailure?> ProbeTlsAsync(CancellationToken cancellationToken)
    {
        var handshake = new TlsHandshake(address, TlsSettings.Of(options.Tls));
        try
        {
            using var stream = await SecureAsync(handshake, cancellationToken).ConfigureAwait(false);
            var (response, error) = await SendPrefaceAsync(stream, cancellationToken).ConfigureAwait(false);
            return response.Length > 0 ? null : handshake.ExplainRejection(error);
        }
        catch (NoResponseException)
        {
            // The handshake got no TLS response. Check whether the server speaks plaintext instead.
            using var plain = await Connections.OpenAsync(address, options, cancellationToken).ConfigureAwait(false);
            var (response, _) = await SendPrefaceAsync(plain, cancellationToken).ConfigureAwait(false);
            var speaksHttp2 = response is [_, _, _, SettingsFrame, ..];
            var speaksPlaintext = speaksHttp2
                || (response.AsSpan().StartsWith("HTTP/"u8) && !FirstResponseStream.AsksForTls(response));
            return speaksPlaintext ? TlsFailure.WrongScheme(address) : null;
        }
    }

    private async Task<TlsFailure?> ProbePlaintextAsync(CancellationToken cancellationToken)
    {
        try
        {
            var handshake = new TlsHandshake(address, TlsSettings.Of(options: null));
            using var stream = await SecureAsync(handshake, cancellationToken).ConfigureAwait(false);
        }
        catch (TlsFailure)
        {
            // The handshake failed, but the server sent a certificate or a TLS alert, so it does use TLS.
        }

        return TlsFailure.WrongScheme(address);
    }

    private async Task<SslStream> SecureAsync(TlsHandshake handshake, CancellationToken cancellationToken) =>
        await handshake.RunAsync(
            await Connections.OpenAsync(address, options, cancellationToken).ConfigureAwait(false),
            SslApplicationProtocol.Http2, cancellationToken).ConfigureAwait(false);

    private static async Task<(byte[] Response, Exception? Error)> SendPrefaceAsync(
        Stream stream, CancellationToken cancellationToken)
    {
        // Start reading before writing. If the server has sent a TLS alert and closed the connection, a write can cause
        // the unread alert to be discarded.
        var buffer = new byte[512];
        var reading = stream.ReadAsync(buffer, cancellationToken).AsTask();
        await stream.WriteAsync(Preface, cancellationToken).AsTask()
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            // The request for TLS is in the body of an HTTP response, which may arrive after its first line.
            var count = await reading.ConfigureAwait(false);
            if (buffer is [(byte)'H', ..])
            {
                count += await stream.ReadAtLeastAsync(
                        buffer.AsMemory(count), buffer.Length - count, throwOnEndOfStream: false, cancellationToken)
                    .ConfigureAwait(false);
            }

            return (buffer[..count], null);
        }
        catch (Exception e) when (e is IOException or AuthenticationException)
        {
            return ([], e);
        }
    }
}
