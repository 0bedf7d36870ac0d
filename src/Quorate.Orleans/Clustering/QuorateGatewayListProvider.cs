using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Messaging;

namespace Quorate.Orleans;

/// <summary>Lists the active silos that accept connections from Orleans clients.</summary>
internal sealed class QuorateGatewayListProvider(QuorateMembershipTable table, IOptions<GatewayOptions> options)
    : IGatewayListProvider
{
    public TimeSpan MaxStaleness => options.Value.GatewayListRefreshPeriod;

    public bool IsUpdatable => true;

    // Does not wait for Quorate to be available. The Orleans client's connection retry filter controls the waiting.
    public Task InitializeGatewayListProvider() => Task.CompletedTask;

    public async Task<IList<Uri>> GetGatewaysAsync(CancellationToken cancellationToken) =>
    [
        .. from row in (await table.ReadAllAsync(cancellationToken).ConfigureAwait(false)).Members
           where row.Item1 is { Status: SiloStatus.Active, ProxyPort: > 0 }
           let silo = row.Item1.SiloAddress
           select SiloAddress.New(silo.Endpoint.Address, row.Item1.ProxyPort, silo.Generation).ToGatewayUri(),
    ];

    public Task<IList<Uri>> GetGateways() => GetGatewaysAsync(default);
}
