using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Quorate.Orleans;

/// <summary>
/// Limits retries at shutdown, so that a silo can stop while Quorate has no quorum. If the silos embed the Quorate
/// nodes, the last silo to stop is in that situation.
/// </summary>
/// <remarks>
/// Orleans retries each status update of a stopping silo for a minute or <c>MaxJoinAttemptTime</c>, regardless of the
/// host's shutdown timeout. Giving up is safe: to other silos it looks like a crash. Conflicts do not use up the limit,
/// because <see cref="SiloMembershipTable"/> retries them.
/// </remarks>
internal sealed class ShutdownRetryLimit(IOptions<ClusterMembershipOptions> options)
    : ILifecycleParticipant<ISiloLifecycle>, ILifecycleObserver
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(3);

    // Subscribes to the last lifecycle stage, which is the first to be notified at shutdown.
    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(ShutdownRetryLimit), ServiceLifecycleStage.Last, this);

    public Task OnStart(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task OnStop(CancellationToken cancellationToken)
    {
        options.Value.MaxJoinAttemptTime = Limit;
        return Task.CompletedTask;
    }
}
