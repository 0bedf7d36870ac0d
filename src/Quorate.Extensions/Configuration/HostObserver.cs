using System.Diagnostics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorate.Client;

namespace Quorate.Extensions.Configuration;

/// <summary>Finds the services of the host that uses a configuration provider.</summary>
/// <remarks>
/// A provider is created before the service container, so it cannot get a logger from there. This class gets the host
/// from the diagnostic event that every host builder publishes. The application therefore needs no extra registration
/// to have configuration failures logged.
/// </remarks>
internal sealed class HostObserver
    : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>, IDisposable
{
    private readonly IConfigurationStatus _provider;
    private readonly Action<IServiceProvider> _onBuilt;
    private readonly IDisposable _subscription;

    public HostObserver(IConfigurationStatus provider, Action<IServiceProvider> onBuilt)
    {
        (_provider, _onBuilt) = (provider, onBuilt);
        _subscription = DiagnosticListener.AllListeners.Subscribe(this);
    }

    public void OnNext(DiagnosticListener value)
    {
        if (value.Name == "Microsoft.Extensions.Hosting")
        {
            // This subscription needs no disposal: it ends when the host builder disposes its DiagnosticListener.
            value.Subscribe(this, static name => name == "HostBuilt");
        }
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value.Value is IHost { Services: var services }
            && IConfigurationStatus.FindAll(services.GetService<IConfiguration>()).Contains(_provider))
        {
            _onBuilt(services);
            Dispose();
        }
    }

    public void OnCompleted()
    {
    }

    public void OnError(Exception error)
    {
    }

    public void Dispose() => _subscription.Dispose();
}
