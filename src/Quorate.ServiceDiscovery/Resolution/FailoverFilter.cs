using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Http;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.ServiceDiscovery;

namespace Quorate.ServiceDiscovery;

/// <summary>
/// Steers the requests of HTTP clients away from instances that have left or accept no connections. A crashed instance
/// stays registered until its lease expires, and for as long as the cluster has no quorum. Retries alone would often
/// choose it again, and its failures would open a circuit breaker for the whole service.
/// </summary>
/// <remarks>
/// After an attempt on an instance, only a read without content is sent again. A connection error does not prove that a
/// request has not run, because .NET retries and follows redirects below this handler (dotnet/runtime#86714).
/// </remarks>
internal sealed class FailoverFilter(IServiceProvider services) : IHttpMessageHandlerBuilderFilter
{
    private static readonly HttpRequestOptionsKey<Route> RouteKey = new("Quorate.ServiceDiscovery.Route");

    /// <inheritdoc/>
    public Action<HttpMessageHandlerBuilder> Configure(Action<HttpMessageHandlerBuilder> next) => builder =>
    {
        next(builder);
        var (handlers, library) = (builder.AdditionalHandlers, typeof(ServiceEndpointResolver).Assembly);
        if (handlers.Where(one => one.GetType().Assembly == library).ToArray() is not [var first, ..] resolvers)
        {
            return;
        }

        // Any other handler may point the request at another service, so none may come between these two.
        handlers.Insert(handlers.IndexOf(first), new Recorder(RecordOriginal));
        handlers.Insert(handlers.IndexOf(first) + 1, new Recorder(RecordResolved));
        handlers.Add(new FailoverHandler(services));
        foreach (var resolver in resolvers)
        {
            LoginRequests.AddHandlers(handlers, resolver);
        }
    };

    private static void RecordOriginal(HttpRequestOptions options, Uri url) => options.Set(RouteKey, new Route(url));

    private static void RecordResolved(HttpRequestOptions options, Uri url)
    {
        if (options.TryGetValue(RouteKey, out var route))
        {
            route.Resolved = url.GetLeftPart(UriPartial.Authority);
        }
    }

    /// <param name="Original">The URL before service discovery.</param>
    private sealed record Route(Uri Original)
    {
        /// <summary>The host without the name of an endpoint, as in <c>_grpc.orders</c>.</summary>
        public string Name => Original.Host is ['_', ..] host ? host[(host.IndexOf('.') + 1)..] : Original.Host;

        /// <summary>The scheme, host and port that service discovery chose.</summary>
        public string? Resolved { get; set; }

        /// <summary>The instance from the catalog that the request was last sent to, if any.</summary>
        public ServiceInstance? LastInstance { get; set; }

        /// <summary>Whether no provider knew the service, so that its name was left to DNS.</summary>
        public bool IsLeftToDns(Uri resolved) => (resolved.Host == Name || resolved.Host == Original.Host)
            && (resolved.Port == Original.Port || (resolved.IsDefaultPort && Original.IsDefaultPort));

        /// <summary>Returns the URL that service discovery would have chosen without any registration.</summary>
        public Uri ToDns(Uri resolved) => new UriBuilder(resolved)
        {
            Scheme = Original.Scheme.Split('+')[0],
            Host = Name,
            Port = Original.IsDefaultPort ? -1 : Original.Port,
        }.Uri;
    }

    private sealed class Recorder(Action<HttpRequestOptions, Uri> record) : DelegatingHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.RequestUri is { IsAbsoluteUri: true } url)
            {
                record(request.Options, url);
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

        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken) =>
            request.Options.TryGetValue(RouteKey, out var route)
            && request.RequestUri is { IsAbsoluteUri: true } resolved
            && resolved.GetLeftPart(UriPartial.Authority) == route.Resolved
            && FindCandidates(route, resolved) is { } candidates
                ? RouteAsync(request, route, candidates, cancellationToken)
                : base.SendAsync(request, cancellationToken);

        // A redirect replaces the URL, and shows that the request has run.
        private static bool IsRedirected(HttpRequestMessage request, Uri url) =>
            !ReferenceEquals(request.RequestUri, url);

        private static bool IsConnectFailure(Exception error, CancellationToken cancellationToken) => error switch
        {
            HttpRequestException failure => failure.HttpRequestError is HttpRequestError.ConnectionError
                or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError,

            // A cancellation that no outer handler asked for is the connect timeout.
            OperationCanceledException => !cancellationToken.IsCancellationRequested,
            _ => false,
        };

        // Returns null to leave the URL as it is. The URL may be out of date: if the resilience handler follows service
        // discovery, its retries name the same instance, even after that has left the catalog.
        private Candidates? FindCandidates(Route route, Uri resolved)
        {
            // If configuration overrides the name, its instances are never offered.
            var (registered, removed) = Catalog.Find(route.Original.Host);
            ServiceInstance[] offered =
                [.. registered.Concat(removed.Select(static one => one.Instance)).Where(static one => one.IsOffered)];

            // A removed instance may have had the service's own DNS name, which stays valid unless another has it now.
            var isOffered = offered.Any(one => one.IsAt(resolved))
                && (!route.IsLeftToDns(resolved) || Catalog.IsRegistered(resolved));
            var isLeftToDns = !isOffered && route.IsLeftToDns(resolved);
            if (isLeftToDns ? offered.Length == 0 : !isOffered && route.LastInstance is null)
            {
                return null;
            }

            var schemes = isLeftToDns
                ? Options.ApplyAllowedSchemes(route.Original.Scheme.Split('+'))
                : [resolved.Scheme];
            return new(Catalog, route.Original.Host, resolved, schemes)
            {
                IsLeftToDns = isLeftToDns,
                Previous = route.LastInstance,
            };
        }

        private async Task<HttpResponseMessage> RouteAsync(
            HttpRequestMessage request, Route route, Candidates candidates, CancellationToken cancellationToken)
        {
            // .NET resends a request without content if the server closes the connection, whatever its method.
            var isUnsafe = request.Method == HttpMethod.Post || request.Method == HttpMethod.Patch;
            using var empty = isUnsafe && request.Content is null ? new ByteArrayContent([]) : null;
            var resolved = request.RequestUri!;
            request.Content ??= empty;
            try
            {
                // A catalog that is out of date may need this login to learn that an instance has moved.
                var inDns = candidates is { IsLeftToDns: true, HasRegistered: false } ? resolved
                    : LoginRequests.IsInScope && Catalog.IsFailing(route.Original.Host) ? route.ToDns(resolved)
                    : null;
                HttpRequestException? dnsError = null;
                if (inDns is not null)
                {
                    try
                    {
                        request.RequestUri = inDns;
                        return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
                    }
                    catch (HttpRequestException error) when (error.HttpRequestError
                        is HttpRequestError.NameResolutionError && !IsRedirected(request, inDns))
                    {
                        (dnsError, request.RequestUri) = (error, resolved);
                    }
                }

                var choice = await candidates.ChooseAsync(cancellationToken).ConfigureAwait(false)
                    ?? throw dnsError ?? new HttpRequestException(
                        HttpRequestError.NameResolutionError, $"No instance of '{route.Original.Host}' is registered.");
                return await SendWithFailoverAsync(request, route, candidates, choice, cancellationToken)
                    .ConfigureAwait(false);
            }
            finally
            {
                (request.RequestUri, request.Content) = (resolved, request.Content == empty ? null : request.Content);
            }
        }

        // .NET does not wrap the error of a connection that is reset just after it was made.
        private async Task<HttpResponseMessage> SendOnceAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            try
            {
                return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
            }
            catch (SocketException error)
            {
                throw new HttpRequestException(HttpRequestError.ConnectionError, error.Message, error);
            }
        }

        private async Task<HttpResponseMessage> SendWithFailoverAsync(
            HttpRequestMessage request, Route route, Candidates candidates, Candidates.Choice choice,
            CancellationToken cancellationToken)
        {
            var resolved = request.RequestUri!;
            var mayResend = request is { Content: null, Method.Method: "GET" or "HEAD" or "OPTIONS" };
            while (true)
            {
                var (instance, address) = (choice.Instance, choice.Instance.Address with { Scheme = choice.Scheme });
                if (route.IsLeftToDns(resolved) && address.ToEndpoint(route.Name, Catalog.Options) is { } endpoint)
                {
                    request.Headers.Host ??= endpoint.Features.Get<IHostNameFeature>()?.HostName;
                }

                var url = request.RequestUri =
                    new UriBuilder(resolved) { Scheme = choice.Scheme, Host = address.Host, Port = address.Port }.Uri;
                route.LastInstance = instance;
                try
                {
                    var response = await SendOnceAsync(request, cancellationToken).ConfigureAwait(false);
                    instance.OnResponded();
                    return response;
                }
                catch (Exception) when (IsRedirected(request, url))
                {
                    instance.OnResponded();
                    throw;
                }
                catch (Exception error) when (IsConnectFailure(error, cancellationToken))
                {
                    instance.OnConnectFailed(error);
                    if (!mayResend || candidates.ChooseAfter(instance) is not { } next)
                    {
                        throw;
                    }

                    choice = next;
                }
            }
        }
    }
}
