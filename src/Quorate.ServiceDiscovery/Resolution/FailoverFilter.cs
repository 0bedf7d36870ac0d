using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Http;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.ServiceDiscovery;

namespace Quorate.ServiceDiscovery;

/// <summary>
/// Steers the requests of HTTP clients away from instances that have just failed or left. A crashed instance stays
/// registered until its lease expires, and for as long as the cluster has no quorum. Retries alone would often choose
/// it again, and its failures would open a circuit breaker for the whole service.
/// </summary>
/// <remarks>
/// The instance is chosen before a request is sent, and the request is never sent again. No error proves that it has
/// not run, because .NET retries and follows redirects below this handler (dotnet/runtime#86714).
/// </remarks>
internal sealed class FailoverFilter(IServiceProvider services) : IHttpMessageHandlerBuilderFilter
{
    private static readonly HttpRequestOptionsKey<Route> RouteKey = new("Quorate.ServiceDiscovery.Route");

    // A timeout in an outer handler looks like any other cancellation. One that comes sooner is no sign of a fault.
    private static readonly TimeSpan SilenceMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ExpiryLookupWait = TimeSpan.FromSeconds(1);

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
        /// <summary>The host without the name of an endpoint, as in <c>_grpc.orders</c>.</summary>
        public string Name => Original.Host is ['_', ..] host ? host[(host.IndexOf('.') + 1)..] : Original.Host;

        /// <summary>Whether an attempt of the request went to an instance from the catalog.</summary>
        public bool UsesCatalog { get; set; }

        /// <summary>Whether no provider knew the service, so that its name was left to DNS.</summary>
        public bool IsLeftToDns(Uri resolved) => (resolved.Host == Name || resolved.Host == Original.Host)
            && (resolved.IsDefaultPort || resolved.Port == Original.Port);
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

        private ServiceDiscoveryOptions Options =>
            field ??= services.GetRequiredService<IOptions<ServiceDiscoveryOptions>>().Value;

        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            // Service discovery replaces the URL even if it leaves the name to DNS.
            if (request.Options.TryGetValue(RouteKey, out var route) && request.RequestUri is { } resolved
                && !ReferenceEquals(resolved, route.Original)
                && await ChooseAsync(route, resolved, cancellationToken).ConfigureAwait(false) is var (one, scheme))
            {
                route.UsesCatalog = true;
                var address = one.Address with { Scheme = scheme };
                if (route.IsLeftToDns(resolved) && address.ToEndpoint(route.Name, Catalog.Options) is { } endpoint)
                {
                    request.Headers.Host ??= endpoint.Features.Get<IHostNameFeature>()?.HostName;
                }

                var url = new UriBuilder(resolved) { Scheme = scheme, Host = address.Host, Port = address.Port }.Uri;
                return await SendToAsync(request, one, url, cancellationToken).ConfigureAwait(false);
            }

            return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        }

        // Returns null to leave the URL as it is. The URL may be out of date: if the resilience handler follows service
        // discovery, its retries name the same instance, even after that has left the catalog.
        private async ValueTask<(ServiceInstance, string Scheme)?> ChooseAsync(
            Route route, Uri resolved, CancellationToken cancellationToken)
        {
            var (registered, removed) = Catalog.Find(route.Original.Host);
            var isOffered = registered.Concat(removed.Select(static one => one.Instance))
                .Any(one => one.IsOffered && IsResolved(one));
            var isLeftToDns = !isOffered && route.IsLeftToDns(resolved);
            if (isLeftToDns ? registered.Length + removed.Length == 0 : !isOffered && !route.UsesCatalog)
            {
                return null;
            }

            var schemes = isLeftToDns
                ? Options.ApplyAllowedSchemes(route.Original.Scheme.Split('+'))
                : [resolved.Scheme];
            if (Pick(Registered(), skipsAvoided: true) is { } usable)
            {
                return usable;
            }

            // A network fault between a service and the cluster expires the leases of healthy instances.
            await Task.WhenAll(removed.Select(static Task (one) => one.MayBeUsed))
                .WaitAsync(ExpiryLookupWait, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            (registered, removed) = Catalog.Find(route.Original.Host);
            var expired = removed.Where(static one => one.MayBeUsed is { IsCompletedSuccessfully: true, Result: true })
                .Select(static one => one.Instance).Shuffle();
            ServiceInstance[] candidates = [.. Registered(), .. expired];
            var choice = Pick(candidates, skipsAvoided: true)
                ?? Pick(isLeftToDns ? Registered() : candidates, skipsAvoided: false);
            if (choice is var (chosen, _) && !registered.Contains(chosen) && chosen.TryMarkAsFallback())
            {
                Catalog.Logger.UsingRemovedInstance(chosen.Service, chosen.Address);
            }

            return choice is not null || isLeftToDns ? choice : throw new HttpRequestException(
                HttpRequestError.NameResolutionError, $"No instance of '{route.Original.Host}' is registered.");

            bool IsResolved(ServiceInstance one) =>
                one.Address.Host == resolved.Host && one.Address.Port == resolved.Port;

            // Configuration may have sent the name to DNS. Its instances are then never offered.
            IEnumerable<ServiceInstance> Registered() => registered.Where(IsResolved)
                .Concat(registered.Where(one => !isLeftToDns || one.IsOffered).Shuffle());

            (ServiceInstance, string)? Pick(IEnumerable<ServiceInstance> instances, bool skipsAvoided) => (
                from scheme in schemes
                from one in instances
                where one.Serves(scheme) && (!skipsAvoided || one.TryUse(Catalog.Time))
                select ((ServiceInstance, string)?)(one, scheme)).FirstOrDefault();
        }

        private async Task<HttpResponseMessage> SendToAsync(
            HttpRequestMessage request, ServiceInstance instance, Uri url, CancellationToken cancellationToken)
        {
            // .NET resends a request without content if the server closes the connection, whatever its method.
            var isUnsafe = request.Method == HttpMethod.Post || request.Method == HttpMethod.Patch;
            using var empty = isUnsafe && request.Content is null ? new ByteArrayContent([]) : null;
            var (resolved, responses, sentAt) = (request.RequestUri, instance.Responses, Catalog.Time.GetTimestamp());
            (request.RequestUri, request.Content) = (url, request.Content ?? empty);
            try
            {
                var response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
                instance.OnResponded();
                return response;
            }
            catch (Exception error) when (error is HttpRequestException or OperationCanceledException)
            {
                var isSilent = instance.Responses == responses && Catalog.Time.GetElapsedTime(sentAt) >= SilenceMin;
                if (request.RequestUri?.Authority != url.Authority)
                {
                    // The instance responded with a redirect, and its target failed.
                    instance.OnResponded();
                }
                else if ((isSilent || !cancellationToken.IsCancellationRequested) && instance.OnFailed(Catalog.Time))
                {
                    Catalog.Logger.InstanceFailed(
                        instance.Address, instance.Service, ServiceInstance.AvoidanceTime.TotalSeconds, error.Message);
                }

                throw;
            }
            finally
            {
                (request.RequestUri, request.Content) = (resolved, request.Content == empty ? null : request.Content);
            }
        }
    }
}
