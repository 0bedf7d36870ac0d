using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Http;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.ServiceDiscovery;

namespace Quorate.ServiceDiscovery;

/// <summary>
/// Steers the requests of HTTP clients away from instances that have just failed. A crashed instance stays registered
/// until its lease expires, and for as long as the cluster has no quorum. Retries alone would often choose it again,
/// and its failures would open a circuit breaker for the whole service.
/// </summary>
/// <remarks>
/// A network fault between a service and the cluster expires the leases of healthy instances. So a request that cannot
/// be sent anywhere else goes to an instance that was registered until recently.
/// </remarks>
internal sealed class FailoverFilter(IServiceProvider services) : IHttpMessageHandlerBuilderFilter
{
    private static readonly HttpRequestOptionsKey<Route> RouteKey = new("Quorate.ServiceDiscovery.Route");

    /// <inheritdoc/>
    public Action<HttpMessageHandlerBuilder> Configure(Action<HttpMessageHandlerBuilder> next) => builder =>
    {
        next(builder);
        builder.AdditionalHandlers.Insert(0, new RouteRecorder());
        builder.AdditionalHandlers.Add(new FailoverHandler(services));
    };

    /// <param name="Original">The URL before service discovery.</param>
    private sealed record Route(Uri Original)
    {
        /// <summary>Whether an attempt of the request went to an instance from the catalog.</summary>
        public bool UsesCatalog { get; set; }
    }

    private sealed class RouteRecorder : DelegatingHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.RequestUri is { IsAbsoluteUri: true } url)
            {
                request.Options.Set(RouteKey, new Route(url));
            }

            return base.SendAsync(request, cancellationToken);
        }
    }

    // The catalog is resolved late, because creating the Quorate client may itself need an HTTP client.
    private sealed class FailoverHandler(IServiceProvider services) : DelegatingHandler
    {
        private ServiceCatalog Catalog => field ??= services.GetRequiredService<ServiceCatalog>();

        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            // Service discovery replaces the URL even if it leaves the name to DNS.
            if (!request.Options.TryGetValue(RouteKey, out var route) || request.RequestUri is not { } resolved
                || ReferenceEquals(resolved, route.Original))
            {
                return base.SendAsync(request, cancellationToken);
            }

            if (resolved.Host == route.Original.Host)
            {
                return SendByDnsAsync(request, route, cancellationToken);
            }

            var registered = Catalog.Find(route.Original.Host).Where(one => one.Serves(resolved.Scheme)).ToList();
            var instance =
                registered.Find(one => one.Address.Host == resolved.Host && one.Address.Port == resolved.Port);

            // If the resilience handler follows service discovery, its retries name the same instance, even after that
            // has left the catalog.
            if (instance is null ? route.UsesCatalog : instance.IsAvoided)
            {
                instance = Pick(registered) ?? instance;
            }

            return instance is null
                ? base.SendAsync(request, cancellationToken)
                : SendWithFailoverAsync(request, route, resolved.Scheme, instance, cancellationToken);
        }

        private async Task<HttpResponseMessage> SendByDnsAsync(
            HttpRequestMessage request, Route route, CancellationToken cancellationToken)
        {
            try
            {
                return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
            }
            catch (HttpRequestException error) when (error.HttpRequestError is HttpRequestError.NameResolutionError)
            {
                var options = services.GetRequiredService<IOptions<ServiceDiscoveryOptions>>().Value;
                foreach (var scheme in options.ApplyAllowedSchemes(route.Original.Scheme.Split('+')))
                {
                    if (PickNext(route, scheme, tried: []) is { } instance)
                    {
                        return await SendWithFailoverAsync(request, route, scheme, instance, cancellationToken)
                            .ConfigureAwait(false);
                    }
                }

                throw;
            }
        }

        private async Task<HttpResponseMessage> SendWithFailoverAsync(
            HttpRequestMessage request, Route route, string scheme, ServiceInstance instance,
            CancellationToken cancellationToken)
        {
            var resolved = request.RequestUri!;
            List<ServiceAddress> tried = [];
            route.UsesCatalog = true;
            while (true)
            {
                var (_, host, port) = instance.Address;
                request.RequestUri = new UriBuilder(resolved) { Scheme = scheme, Host = host, Port = port }.Uri;
                try
                {
                    return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
                }
                catch (HttpRequestException error)
                {
                    OnFailed(instance, route, error);
                    tried.Add(instance.Address);

                    // Only a request that was never sent is safe to send elsewhere, whatever its method.
                    if (error.HttpRequestError is not
                            (HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError)
                        || PickNext(route, scheme, tried) is not { } next)
                    {
                        throw;
                    }

                    instance = next;
                }
                finally
                {
                    request.RequestUri = resolved;
                }
            }
        }

        private ServiceInstance? PickNext(Route route, string scheme, List<ServiceAddress> tried)
        {
            var host = route.Original.Host;
            if (Pick(Catalog.Find(host).Where(IsUntried)) is { } registered)
            {
                return registered;
            }

            var removed = Pick(Catalog.FindRemoved(host).Where(IsUntried));
            if (removed?.TryMarkAsFallback() == true)
            {
                Catalog.Logger.UsingRemovedInstance(host, removed.Address);
            }

            return removed;

            bool IsUntried(ServiceInstance one) => one.Serves(scheme) && !tried.Contains(one.Address);
        }

        private static ServiceInstance? Pick(IEnumerable<ServiceInstance> instances) =>
            instances.Where(static one => !one.IsAvoided).Shuffle().FirstOrDefault();

        private void OnFailed(ServiceInstance instance, Route route, HttpRequestException error)
        {
            if (!instance.IsAvoided)
            {
                Catalog.Logger.InstanceFailed(
                    instance.Address, route.Original.Host, ServiceInstance.AvoidanceTime.TotalSeconds, error.Message);
            }

            instance.OnFailed();
        }
    }
}
