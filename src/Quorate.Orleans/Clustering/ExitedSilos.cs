using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Quorate.Orleans;

/// <summary>When a silo starts, marks the silos of its machine as dead whose processes have exited.</summary>
/// <remarks>
/// A silo that is killed, or that stops together with Quorate, stays active in the table. Orleans corrects that at once
/// only if the next silo has the same port. With another port, as in each Aspire run, startup waits for failed probes.
/// </remarks>
internal sealed class ExitedSilos(SiloMembershipTable table, ILocalSiloDetails self)
{
    private const int RechecksMax = 30;

    private static readonly TimeSpan RecheckDelay = TimeSpan.FromMilliseconds(500);

    // Windows takes two seconds to report a refused connection.
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3);

    // The silos of this machine that were live at startup and have not been seen to exit.
    private SiloAddress[]? _neighbors;

    public async Task CheckAsync(CancellationToken cancellationToken)
    {
        try
        {
            _neighbors ??=
            [
                .. from row in (await table.ReadAllAsync(cancellationToken).ConfigureAwait(false)).Members
                   where row.Item1.Status != SiloStatus.Dead && row.Item1.HostName == self.DnsHostName
                       && row.Item1.SiloAddress.Endpoint.Address.Equals(self.SiloAddress.Endpoint.Address)
                   select row.Item1.SiloAddress,
            ];
            if (_neighbors.Length > 0)
            {
                // A silo listens for as long as its row is live. Looking for the listener first spares running silos a
                // connection that they would log as an error. Connecting covers a port that is forwarded elsewhere.
                var open = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners();
                var closed = Array.FindAll(_neighbors, silo => open.All(other => other.Port != silo.Endpoint.Port));
                await Task.WhenAll(closed.Select(silo => MarkDeadAsync(silo, cancellationToken))).ConfigureAwait(false);
                _neighbors = [.. _neighbors.Except(closed)];
            }
        }
        catch (Exception error) when (error is OrleansException or NetworkInformationException)
        {
            _neighbors = [];
            table.Store.Logger.ExitedSilosNotChecked(error.Message);
        }
    }

    /// <summary>Repeats the check for a while, because the previous run's silo may still be exiting.</summary>
    public async Task RecheckAsync(CancellationToken stopped)
    {
        for (var i = 0; i < RechecksMax && _neighbors is [_, ..]; i++)
        {
            await Task.Delay(RecheckDelay, stopped).ConfigureAwait(false);
            await CheckAsync(stopped).ConfigureAwait(false);
        }
    }

    private static async Task<bool> IsRefusedAsync(IPEndPoint endpoint, CancellationToken cancellationToken)
    {
        using var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(ConnectTimeout);
        try
        {
            await socket.ConnectAsync(endpoint, limit.Token).ConfigureAwait(false);
            return false;
        }
        catch (Exception error) when (error is SocketException or OperationCanceledException)
        {
            return error is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
        }
    }

    private async Task MarkDeadAsync(SiloAddress silo, CancellationToken cancellationToken)
    {
        if (await IsRefusedAsync(silo.Endpoint, cancellationToken).ConfigureAwait(false)
            && await table.TryAdvanceAsync(silo, SiloStatus.Dead, cancellationToken).ConfigureAwait(false))
        {
            table.Store.Logger.ExitedSiloMarkedDead(silo);
        }
    }
}
