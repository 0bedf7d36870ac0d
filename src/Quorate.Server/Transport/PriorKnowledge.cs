using System.Buffers;
using System.IO.Pipelines;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Quorate.Server;

/// <summary>
/// Enables plaintext HTTP/2 with prior knowledge on a host's port that also serves HTTP/1.1. On such a port, Kestrel
/// selects HTTP/2 only if TLS ALPN negotiated it. So if a connection starts with the HTTP/2 preface, this class adds
/// connection features that imitate that negotiation.
/// </summary>
internal sealed class PriorKnowledge : ITlsConnectionFeature, ITlsApplicationProtocolFeature
{
    private static readonly PriorKnowledge Agreement = new();

    private PriorKnowledge()
    {
    }

    /// <summary>Always null, because the connection does not use TLS.</summary>
    public X509Certificate2? ClientCertificate
    {
        get => null;
        set => throw new NotSupportedException("TLS is not supported.");
    }

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> ApplicationProtocol { get; } = "h2"u8.ToArray();

    // Enough bytes to distinguish the HTTP/2 preface from every HTTP/1.1 method.
    private static ReadOnlySpan<byte> Preface => "PRI * HT"u8;

    /// <inheritdoc/>
    public Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken) =>
        Task.FromResult<X509Certificate2?>(null);

    /// <summary>
    /// Selects HTTP/2 if the connection starts with its preface. Returns null on a timeout or an I/O error, after which
    /// the connection must be closed.
    /// </summary>
    public static async ValueTask<bool?> AgreeAsync(ConnectionContext connection, TimeSpan patience)
    {
        using var limit = new CancellationTokenSource(patience);
        try
        {
            if (!await IsSpokenAsync(connection.Transport.Input, limit.Token))
            {
                return false;
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or IOException)
        {
            return null;
        }

        connection.Features.Set<ITlsConnectionFeature>(Agreement);
        connection.Features.Set<ITlsApplicationProtocolFeature>(Agreement);
        return true;
    }

    /// <summary>Whether the input starts with the HTTP/2 preface. Waits for enough bytes, but consumes none.</summary>
    private static async ValueTask<bool> IsSpokenAsync(PipeReader input, CancellationToken cancellationToken)
    {
        while (true)
        {
            var read = await input.ReadAsync(cancellationToken);
            var (matches, isKnown) = MatchPreface(read.Buffer);
            isKnown |= read.IsCompleted;

            // Mark the bytes as examined only if more are needed, because the next read then waits for new bytes.
            input.AdvanceTo(read.Buffer.Start, isKnown ? read.Buffer.Start : read.Buffer.End);
            if (isKnown)
            {
                return matches;
            }
        }
    }

    private static (bool Matches, bool IsKnown) MatchPreface(in ReadOnlySequence<byte> buffer)
    {
        Span<byte> first = stackalloc byte[Preface.Length];
        var length = (int)Math.Min(buffer.Length, first.Length);
        buffer.Slice(0, length).CopyTo(first);
        var matches = Preface.StartsWith(first[..length]);
        return (matches && length == first.Length, !matches || length == first.Length);
    }
}
