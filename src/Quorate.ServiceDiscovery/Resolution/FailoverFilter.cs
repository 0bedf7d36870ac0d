using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Http;

namespace Quorate.ServiceDiscovery;

/// <summary>
/// Steers the requests of HTTP clients away from instances that have just failed. A crashed instance stays registered
/// until its lease expires, and for as long as the cluster has no quorum. Retries alone would often choose it again,
/// and its failures would open a circuit breaker for the whole service.
/// </summary>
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
            HttpRequestMessage request, CancellationToken cancellationToken) =>
            request.Options.TryGetValue(RouteKey, out var route) && request.RequestUri is { } resolved
                && resolved.Host != route.Original.Host
                ? SendResolvedAsync(request, route, resolved, cancellationToken)
                : base.SendAsync(request, cancellationToken);

        private async Task<HttpResponseMessage> SendResolvedAsync(
            HttpRequestMessage request, Route route, Uri resolved, CancellationToken cancellationToken)
        {
            var untried = Catalog.Find(route.Original.Host).Where(one => one.Serves(resolved.Scheme)).ToList();
            var instance = untried.Find(one => one.Address.Host == resolved.Host && one.Address.Port == resolved.Port);

            // If the resilience handler follows service discovery, its retries name the same instance, even after that
            // has left the catalog.
            if (instance is null ? route.UsesCatalog : instance.IsAvoided)
            {
                instance = Pick(untried) ?? instance;
            }

            while (instance is not null)
            {
                route.UsesCatalog = true;
                untried.Remove(instance);
                var (_, host, port) = instance.Address;
                request.RequestUri = new UriBuilder(resolved) { Host = host, Port = port }.Uri;
                try
                {
                    return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
                }
                catch (HttpRequestException error)
                {
                    OnFailed(instance, route, error);

                    // Only a request that was never sent is safe to send elsewhere, whatever its method.
                    if (error.HttpRequestError is not
                            (HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError)
                        || (instance = Pick(untried)) is null)
                    {
                        throw;
                    }
                }
                finally
                {
                    request.RequestUri = resolved;
                }
            }

            return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        }

        private static ServiceInstance? Pick(List<ServiceInstance> instances) =>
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
