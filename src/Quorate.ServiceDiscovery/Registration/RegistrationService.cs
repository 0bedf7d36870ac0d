using Microsoft.Extensions.Hosting;

namespace Quorate.ServiceDiscovery;

/// <summary>
/// Starts the registrations after the web server has started, and removes them all before it stops.
/// </summary>
internal sealed class RegistrationService(IEnumerable<ServiceRegistration> registrations) : IHostedLifecycleService
{
    /// <inheritdoc/>
    public Task StartedAsync(CancellationToken cancellationToken)
    {
        // The ID tells callers whether two registrations of one address come from the same application.
        var owner = Guid.NewGuid().ToString("N");
        foreach (var registration in registrations)
        {
            registration.Start(owner);
        }

        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StoppingAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(registrations.Select(one => one.StopAsync(cancellationToken)));

    /// <inheritdoc/>
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
