using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Quorate.Server;

/// <summary>
/// The stream of a client's socket. Its zero-byte read completes only when there is input or the input has ended. The
/// socket's own may complete on a stale event, and an idle connection would then keep the buffer of its next read.
/// </summary>
internal sealed class ClientStream(Socket socket) : NetworkStream(socket)
{
    // Nothing reads this byte, so all connections share it.
    private static readonly byte[] Peeked = new byte[1];

    /// <inheritdoc/>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        buffer.IsEmpty ? WaitForInputAsync(cancellationToken) : base.ReadAsync(buffer, cancellationToken);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> WaitForInputAsync(CancellationToken cancellationToken)
    {
        try
        {
            await Socket.ReceiveAsync(Peeked, SocketFlags.Peek, cancellationToken);
            return 0;
        }
        catch (SocketException fault)
        {
            throw new IOException(fault.Message, fault);
        }
    }
}
