using Quorate.Client;

namespace Quorate.Cli.Dev;

/// <summary>Polls the status of each node.</summary>
internal sealed class StatusPoller : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    // Long enough for a TLS handshake with a node that has just started.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);
    private readonly CancellationTokenSource _stop = new();

    public StatusPoller(DevPlan plan, IReadOnlyList<DevNode> nodes)
    {
        foreach (var node in nodes)
        {
            _ = PollAsync(node, plan.PollingOptions(node.Plan), _stop.Token);
        }
    }

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    private static async Task PollAsync(DevNode node, QuorateClientOptions options, CancellationToken cancellationToken)
    {
        await using var client = new QuorateClient(options with { CallTimeout = Timeout });
        using var timer = new PeriodicTimer(Interval);
        var isStatusDenied = false;
        try
        {
            do
            {
                node.Status = await AskAsync(options.Endpoints[0]);
            }
            while (await timer.WaitForNextTickAsync(cancellationToken));
        }
        catch (OperationCanceledException)
        {
            // Polling is cancelled when the dev cluster stops, which is not an error.
        }

        async Task<DevStatus?> AskAsync(string endpoint)
        {
            try
            {
                return isStatusDenied
                    ? DevStatus.OfMetrics(await client.Admin.GetMetricsAsync(endpoint, cancellationToken))
                    : DevStatus.Of(await client.Admin.GetStatusAsync(endpoint, cancellationToken));
            }
            catch (QuorateException e) when (!isStatusDenied
                && e.Reason is QuorateErrorReason.Unauthenticated or QuorateErrorReason.PermissionDenied)
            {
                // Authentication is on, and the status request was denied. Derive the status from the node's metrics
                // from now on, because repeated denials would fill the audit log.
                isStatusDenied = true;
                return await AskAsync(endpoint);
            }
            catch (QuorateException)
            {
                // The node is down or still starting. The status table shows that, so no error is printed.
                return null;
            }
        }
    }
}
