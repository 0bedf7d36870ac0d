using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;

namespace Quorate.Server;

/// <summary>
/// Accepts connections for Kestrel, which tracks them and enforces timeouts. Unlike Kestrel's own transport it reads
/// nothing, because a client's first bytes decide which protocol handler gets the socket.
/// </summary>
internal sealed class ClientSockets(ClientPorts ports, ILogger logger, Supervisor? supervisor)
    : IConnectionListenerFactory
{
    private const int WarningPauseMilliseconds = 60_000;

    private static readonly TimeSpan AcceptPause = TimeSpan.FromMilliseconds(10);

    /// <inheritdoc/>
    public ValueTask<IConnectionListener> BindAsync(
        EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new(new Listener(ports.At(endpoint), endpoint, logger, supervisor));

    private sealed class Listener(ClientPort port, EndPoint endPoint, ILogger logger, Supervisor? supervisor)
        : IConnectionListener
    {
        private long _silentUntil;

        public EndPoint EndPoint => endPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (true)
            {
                try
                {
                    return new ClientSocket(await port.Socket.AcceptAsync(cancellationToken)) { Port = port };
                }
                catch (ObjectDisposedException)
                {
                    return null;
                }
                catch (SocketException fault)
                {
                    // The client has disconnected, file descriptors have run out, or the listener is being unbound.
                    WarnOfFiles(fault);
                }
                catch (Exception fault) when (supervisor is not null && !cancellationToken.IsCancellationRequested)
                {
                    // Kestrel would stop accepting connections for good.
                    supervisor.Report("client listener", fault);
                }

                await Task.Delay(AcceptPause, cancellationToken);
            }
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => DisposeAsync();

        public ValueTask DisposeAsync()
        {
            port.Socket.Dispose();
            return ValueTask.CompletedTask;
        }

        private void WarnOfFiles(SocketException fault)
        {
            if (fault.SocketErrorCode == SocketError.TooManyOpenSockets && Environment.TickCount64 >= _silentUntil)
            {
                _silentUntil = Environment.TickCount64 + WarningPauseMilliseconds;
                logger.TooManyFiles(EndPoint);
            }
        }
    }
}
