using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quorate.Client;

namespace Quorate.Extensions;

/// <summary>Campaigns in one election for as long as the host runs, and runs a <see cref="Term"/> per win.</summary>
internal sealed class ElectionRunner(
    string name, LeaderElectionOptions options, IQuorateClient client, IServiceScopeFactory scopes, ILogger logger)
    : IHostedLifecycleService, IAsyncDisposable, IDisposable
{
    // Without a quorum, resigning cannot succeed and must not hold up the shutdown.
    private static readonly TimeSpan ResignTimeout = TimeSpan.FromSeconds(3);

    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationTokenSource _deadline = new();
    private Task _campaigning = Task.CompletedTask;
    private volatile Task _term = Task.CompletedTask;
    private Task? _stopped;
    private bool _isFailing;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        _campaigning = Task.Run(RunAsync, CancellationToken.None);
        return Task.CompletedTask;
    }

    /// <summary>Stops before any hosted service does, because resigning may need an embedded node.</summary>
    public Task StoppingAsync(CancellationToken cancellationToken) => StopAsync(cancellationToken);

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => _stopped ??= ShutDownAsync(cancellationToken);

    /// <inheritdoc/>
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        using var timeout = new CancellationTokenSource(ResignTimeout);
        await StopAsync(timeout.Token).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public void Dispose() => Blocking.Run(() => DisposeAsync().AsTask());

    private async Task ShutDownAsync(CancellationToken cancellationToken)
    {
        // The callbacks run the services' code, which may block.
        _ = _stopping.CancelAsync();
        do
        {
            await _term.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await _campaigning.WaitAsync(ResignTimeout, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        while (!_term.IsCompleted && !cancellationToken.IsCancellationRequested);

        if (!_term.IsCompleted)
        {
            logger.ServicesDidNotStop(name);
            await _deadline.CancelAsync().WaitAsync(ResignTimeout, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task RunAsync()
    {
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                await CampaignAsync().ConfigureAwait(false);
            }
            catch (Exception) when (_stopping.IsCancellationRequested)
            {
                return;
            }
            catch (QuorateException error)
            {
                var isRepeat = _isFailing && Retry.IsTransient(error);
                logger.CampaignFailed(isRepeat ? LogLevel.Debug : LogLevel.Warning, name, error.Message);
                _isFailing = true;
            }
            catch (Exception error)
            {
                logger.ElectionFailed(error, name);
            }

            await Task.Delay(options.RetryPeriod, _stopping.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task CampaignAsync()
    {
        var lease = await client.Lease.KeepNewAsync(options.LeaseDuration, _stopping.Token).ConfigureAwait(false);
        _isFailing = false;
        using var lost = CancellationTokenSource.CreateLinkedTokenSource(lease.Lost, _deadline.Token);
        try
        {
            var hold = new HoldOptions { Lease = new TermLease(lease, lost.Token), OnWaiting = OnWaiting };
            var leadership = await client.Election.CampaignAsync(name, options.Identity, hold, _stopping.Token)
                .ConfigureAwait(false);
            await (_term = LeadAsync(leadership, lost)).ConfigureAwait(false);
        }
        finally
        {
            // Revoking the lease deletes the key, also one that a failed campaign has left behind.
            await lease.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task LeadAsync(ILeadership leadership, CancellationTokenSource lost)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(leadership.Lost, _stopping.Token);
        if (end.IsCancellationRequested)
        {
            return;
        }

        logger.Elected(name, leadership.Fence);
        _ = KeyLoss.MonitorAsync(client, leadership.Key, leadership.Fence, lost, leadership.Lost);
        var scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            using var report = lost.Token.Register(OnLost);
            var term = new Term(new LeaderContext(leadership), logger, end, _deadline.Token);
            await term.RunAsync(scope.ServiceProvider, options).ConfigureAwait(false);
        }

        logger.Resigning(name);
    }

    private void OnLost()
    {
        if (!_deadline.IsCancellationRequested)
        {
            logger.LeadershipLost(name);
        }
    }

    private void OnWaiting(KeyValue leader)
    {
        var key = leader.Key.ToString();
        if (leader.Lease == LeaseId.None || key.LastIndexOf('/') > name.Length)
        {
            logger.BlockedByForeignKey(name, key);
        }
    }

    /// <summary>
    /// A lease that the runner can declare lost. The client does not release a lost leadership when it is disposed, so
    /// a service that outlives the shutdown timeout is protected until the lease expires.
    /// </summary>
    private sealed class TermLease(IKeptLease lease, CancellationToken lost) : IKeptLease
    {
        public LeaseId Id => lease.Id;

        public TimeSpan TimeToLive => lease.TimeToLive;

        public CancellationToken Lost => lost;

        public ValueTask DisposeAsync() => lease.DisposeAsync();
    }
}
