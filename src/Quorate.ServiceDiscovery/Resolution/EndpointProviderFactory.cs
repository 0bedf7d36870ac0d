using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;
using Microsoft.Extensions.ServiceDiscovery;

namespace Quorate.ServiceDiscovery;

/// <summary>Offers the catalog's instances to the service discovery library.</summary>
internal sealed class EndpointProviderFactory(ServiceCatalog catalog, IOptions<ServiceDiscoveryOptions> options)
    : IServiceEndpointProviderFactory
{
    /// <inheritdoc/>
    public bool TryCreateProvider(
        ServiceEndpointQuery query, [NotNullWhen(true)] out IServiceEndpointProvider? provider)
    {
        var host = query.EndpointName is { } endpoint ? $"_{endpoint}.{query.ServiceName}" : query.ServiceName;
        var allowsAll = query.IncludedSchemes.Count == 0 && options.Value.AllowAllSchemes;
        provider = new Provider(
            catalog, host, query, allowsAll ? null : options.Value.ApplyAllowedSchemes(query.IncludedSchemes));
        return true;
    }

    // The schemes are in order of preference, as in https+http://orders. Null allows all.
    private sealed class Provider(
        ServiceCatalog catalog, string host, ServiceEndpointQuery query, IReadOnlyList<string>? schemes)
        : IServiceEndpointProvider
    {
        public async ValueTask PopulateAsync(IServiceEndpointBuilder endpoints, CancellationToken cancellationToken)
        {
            // By convention, an earlier provider overrides the later ones.
            if (endpoints.Endpoints.Count > 0)
            {
                return;
            }

            await catalog.WhenReady(host, query).WaitAsync(cancellationToken).ConfigureAwait(false);
            endpoints.AddChangeToken(new CancellationChangeToken(catalog.NextChange));
            var (instances, removed) = catalog.Find(host);
            foreach (var removal in removed)
            {
                removal.Instance.IsOffered = true;
            }

            var scheme = schemes?.FirstOrDefault(one => instances.Any(instance => instance.Serves(one)));
            foreach (var instance in instances.Where(one => schemes is null || (scheme != null && one.Serves(scheme))))
            {
                var address = instance.Address with { Scheme = scheme ?? instance.Address.Scheme };
                if (address.ToEndpoint(query.ServiceName, catalog.Options) is { } endpoint)
                {
                    instance.IsOffered = true;
                    endpoint.Features.Set<IServiceEndpointProvider>(this);
                    endpoints.Endpoints.Add(endpoint);
                }
            }
        }

        public ValueTask DisposeAsync() => default;

        public override string ToString() => "Quorate";
    }
}
