using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Quorate.Checks;

/// <summary>Keeps a host inside a check from intercepting Ctrl-C.</summary>
internal sealed class PassiveLifetime : IHostLifetime
{
    public static void AddTo(IServiceCollection services) => services.AddSingleton<IHostLifetime, PassiveLifetime>();

    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
