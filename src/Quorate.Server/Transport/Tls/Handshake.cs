using System.ComponentModel;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Quorate.Server;

/// <summary>
/// The state of one TLS handshake: its deadline, the limits that it counts toward, and the other side's certificate.
/// </summary>
internal sealed class Handshake : IDisposable
{
    private const string PlainHttpHelp =
        "Client sent an HTTP request to an HTTPS server. This port requires TLS: use https:// instead of http://.\n";

    private static readonly byte[] PlainHttpResponse = Encoding.ASCII.GetBytes(
        "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n"
        + $"Content-Length: {PlainHttpHelp.Length}\r\n\r\n{PlainHttpHelp}");

    private readonly Stream _stream;
    private readonly TlsTransport _transport;
    private readonly HandshakeThreads _threads;
    private readonly IPAddress _address;
    private readonly TimeSpan _timeout;
    private readonly CancellationToken _aborted;
    private readonly CancellationTokenSource _cancellation;
    private readonly CancellationTokenRegistration _link;
    private readonly List<EvictingLimit.Entry> _entries = [];
    private PresentedCertificate? _presented;

    /// <summary>Creates the state of a handshake, and starts its timeout.</summary>
    public Handshake(
        Stream stream, IPAddress address, TlsRole role, TimeSpan timeout, TimeProvider time, CancellationToken aborted)
    {
        (_stream, _address, _threads, _timeout, _aborted) = (stream, address, role.Threads, timeout, aborted);
        _transport = new TlsTransport(stream, _threads, address);
        _cancellation = new CancellationTokenSource(timeout, time);
        _link = aborted.Register(_cancellation.Cancel);
    }

    /// <summary>Whether the other side has sent anything. A TCP health check does not.</summary>
    public bool HasReceived => _transport.FirstByte is not null;

    /// <summary>Awaiting the result moves the caller to the thread pool.</summary>
    public static ConfiguredTaskAwaitable LeaveThreadAsync() =>
        Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

    /// <summary>Counts this handshake toward a limit on pending handshakes, until this object is disposed.</summary>
    public void Join(EvictingLimit pending) => _entries.Add(pending.Add(_address, _cancellation));

    /// <summary>Waits for the client's first bytes, and responds with an explanation if they are plain HTTP.</summary>
    /// <exception cref="IOException">They are not TLS, or there are none.</exception>
    public async Task WaitForHelloAsync()
    {
        var first = await _transport.PeekAsync(_cancellation.Token);
        if (first.IsEmpty)
        {
            throw new EndOfStreamException();
        }

        if (!TlsTransport.BeginsHandshake(first.Span[0]))
        {
            // Detect HTTP by uppercase letters and a space, which start every request and the HTTP/2 preface.
            var method = first.Span.IndexOfAnyExceptInRange((byte)'A', (byte)'Z');
            var isHttp = method >= 3 && first.Span[method] == ' ';
            if (isHttp)
            {
                await _stream.WriteAsync(PlainHttpResponse, _cancellation.Token);
            }

            throw new TlsException(new(
                TlsFailure.Plaintext,
                $"it sent {(isHttp ? "plain HTTP" : "plaintext")} to a TLS port; its URL needs https:// or unixs://"));
        }
    }

    /// <summary>Awaiting the result moves the caller to a thread that is dedicated to TLS handshakes.</summary>
    public HandshakeThreads.Switch StartAsync() => _threads.EnterAsync(_address, isUnderway: false);

    /// <summary>
    /// Fails if the client gave up while its handshake was queued. Otherwise a node that falls behind would spend its
    /// time on closed connections, while the retries of the same clients time out behind them.
    /// </summary>
    public void ThrowIfAbandoned()
    {
        if (_stream is NetworkStream { Socket: var socket } && socket.Poll(0, SelectMode.SelectRead)
            && socket.Available == 0)
        {
            throw new TlsException(new(TlsFailure.Closed, "it closed the connection before this node could respond"));
        }
    }

    /// <summary>
    /// SslStream's certificate validation callback. It saves the certificate without checking it, because the checks
    /// may have to wait for DNS. <see cref="RunAsync"/> runs the checks before it returns the stream.
    /// </summary>
    public bool Capture(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        HandshakeThreads.CheckNotInline();

        // Copy the certificates, because SslStream disposes the originals.
        _presented = certificate is null
            ? null
            : new(Copy(certificate), [.. chain?.ChainPolicy.ExtraStore.Select(Copy) ?? []]);
        return true;

        static X509Certificate2 Copy(X509Certificate original) => new(original);
    }

    /// <summary>
    /// Runs the handshake, then checks the other side's certificate. The caller resumes on the thread pool.
    /// </summary>
    public async Task<SslStream> RunAsync(
        Func<SslStream, CancellationToken, Task> authenticate, TlsContext.Check? check)
    {
        _cancellation.Token.ThrowIfCancellationRequested();
        HandshakeThreads.CheckNotInline();
        var tls = new TlsStream(_transport);
        try
        {
            await authenticate(tls, _cancellation.Token);
            await _threads.EnterAsync(_address, isUnderway: true);
            if (check is not null && await check(_presented, _cancellation.Token) is { } failure)
            {
                throw new TlsException(failure);
            }
        }
        catch
        {
            tls.Dispose();
            await LeaveThreadAsync();
            throw;
        }

        _transport.Establish();
        await LeaveThreadAsync();
        return tls;
    }

    /// <summary>
    /// Converts an exception to the reason that the handshake failed. Returns null if the caller cancelled the
    /// handshake or the exception indicates a bug.
    /// </summary>
    public TlsFailure? Diagnose(Exception fault) => fault switch
    {
        TlsException diagnosed => diagnosed.Failure,
        OperationCanceledException when _aborted.IsCancellationRequested => null,
        OperationCanceledException when _entries.Exists(static entry => entry.IsEvicted) =>
            new(TlsFailure.Overload, "too many handshakes are in progress, and this one was the oldest"),
        OperationCanceledException =>
            new(TlsFailure.Timeout, $"it timed out after {(long)_timeout.TotalMilliseconds} ms"),
        IOException when _transport.IsPlaintext =>
            new(TlsFailure.Plaintext, "the other side does not use TLS on this port; check the scheme of its URL"),
        IOException or AuthenticationException or CryptographicException or Win32Exception or NotSupportedException
            or InvalidOperationException => TlsFailure.From(fault),
        _ => null,
    };

    /// <inheritdoc/>
    public void Dispose()
    {
        _entries.ForEach(static entry => entry.Dispose());
        _link.Dispose();
        _cancellation.Dispose();
        foreach (var certificate in _presented is null ? [] : _presented.Intermediates.Append(_presented.Leaf))
        {
            certificate.Dispose();
        }

        // Drop the reference, because SslStream keeps this object alive through its callback until it closes.
        _presented = null;
    }
}
