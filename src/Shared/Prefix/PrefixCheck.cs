using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Client;

namespace Shared;

/// <summary>
/// Creates each client for which a key prefix is set at startup, so that it logs its prefix, and warns if the
/// container's client does not have that prefix. It creates no client in an application that sets none.
/// </summary>
internal sealed class PrefixCheck(IServiceProvider services) : IHostedService
{
    /// <summary>Checks the client with a service key, or the default client, against its registration.</summary>
    public static void Add(IServiceCollection services, string? key, Func<IServiceProvider, PrefixSetting> findSetting)
    {
        services.AddSingleton(new Registration(key, findSetting));
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IHostedService, PrefixCheck>());
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var (key, findSetting) in services.GetServices<Registration>().DistinctBy(static one => one.Key))
        {
            var own = findSetting(services);
            if (!own.Prefix.IsEmpty && IsMissing(own, key))
            {
                var client = key is null ? "the client" : $"the client '{key}'";
                own.WarnUnused(CreateLogger(), $"{client} that another call has registered");
            }
            else if (own.Prefix.IsEmpty && key is null)
            {
                // A keyed client may be for another cluster, so the standard settings need not apply to it.
                CheckStandardSettings();
            }
        }

        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private void CheckStandardSettings()
    {
        if (PrefixSetting.FindIn(services.GetService<IConfiguration>()) is { } setting
            && FindClient(key: null) is QuorateClient { Prefix.IsEmpty: true })
        {
            setting.WarnUnused(CreateLogger(), "the default client");
        }
    }

    private bool IsMissing(PrefixSetting setting, string? key) =>
        FindClient(key) is QuorateClient client && client.Prefix != setting.Prefix;

    private IQuorateClient? FindClient(string? key)
    {
        try
        {
            return key is null ? services.GetService<IQuorateClient>() : services.GetKeyedService<IQuorateClient>(key);
        }
        catch (Exception)
        {
            // The application's own registration may be scoped, or not usable yet. That must not fail its startup.
            return null;
        }
    }

    private ILogger CreateLogger() =>
        services.GetService<ILoggerFactory>()?.CreateLogger(ClientTelemetry.Name) ?? NullLogger.Instance;

    private sealed record Registration(string? Key, Func<IServiceProvider, PrefixSetting> FindSetting);
}
