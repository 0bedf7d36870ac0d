using Microsoft.Extensions.Hosting;

namespace Quorate.Extensions;

/// <summary>
/// A background service that runs on one instance of an application at a time. Register it with
/// <c>AddLeaderElectedHostedService</c>, which creates a new instance for each term.
/// </summary>
public abstract class LeaderElectedBackgroundService : BackgroundService
{
    internal LeaderContext? Context { get; set; }

    /// <summary>Runs while this instance is the leader.</summary>
    /// <remarks>If it returns, this instance remains the leader. If it throws, this instance resigns.</remarks>
    /// <param name="context">The term, with its fencing token.</param>
    /// <param name="cancellationToken">Canceled at shutdown, and before the lease can expire.</param>
    protected abstract Task ExecuteAsLeaderAsync(LeaderContext context, CancellationToken cancellationToken);

    /// <inheritdoc/>
    protected sealed override Task ExecuteAsync(CancellationToken stoppingToken) => ExecuteAsLeaderAsync(
        Context ?? throw new InvalidOperationException(
            $"Register {GetType().Name} with AddLeaderElectedHostedService instead of AddHostedService."),
        stoppingToken);
}
