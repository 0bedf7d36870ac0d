using System.Net.Sockets;

namespace Quorate.Load;

/// <summary>
/// The socket under a TLS stream. <c>SslStream</c> precedes each read with an empty one, so that idle connections
/// need no buffer. These connections are never idle, so the empty reads would only cost system calls.
/// </summary>
internal sealed class TlsTransport(Socket socket) : NetworkStream(socket, ownsSocket: true)
{
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        buffer.IsEmpty ? default : base.ReadAsync(buffer, cancellationToken);
}
