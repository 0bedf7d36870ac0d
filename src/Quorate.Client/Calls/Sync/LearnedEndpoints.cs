using System.Diagnostics;
using Lock = System.Threading.Lock;

namespace Quorate.Client.Calls.Sync;

/// <summary>Owns the endpoints for the addresses that the members advertise.</summary>
internal sealed class LearnedEndpoints(EndpointPool endpoints, QuorateClientOptions options) : IDisposable
{
    // A call that chose an endpoint just before it was retired has ended after this many call timeouts.
    private const int CallTimeoutsBeforeDisposal = 2;

    private readonly Dictionary<EndpointAddress, Endpoint> _advertised = [];
    private readonly List<(Endpoint Endpoint, long At)> _retired = [];
    private readonly Lock _gate = new();
    private ulong _clusterId;

    /// <summary>
    /// Returns the endpoint of each address, and retires the endpoints whose addresses are no longer advertised.
    /// </summary>
    public Dictionary<EndpointAddress, Endpoint> Update(ulong clusterId, HashSet<EndpointAddress> addresses)
    {
        lock (_gate)
        {
            endpoints.Closed.ThrowIfCancellationRequested();
            if (clusterId != _clusterId)
            {
                LeaveCluster();
                _clusterId = clusterId;
            }

            foreach (var retired in _retired.FindAll(IsUnused))
            {
                _retired.Remove(retired);
                retired.Endpoint.Dispose();
            }

            Retire(_advertised.Keys.Except(addresses));
            foreach (var address in addresses.Where(address => !_advertised.ContainsKey(address)))
            {
                _advertised[address] = endpoints.CreateLearned(address, clusterId);
            }

            return new(_advertised);
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            Retire(_advertised.Keys);
            _retired.ForEach(static retired => retired.Endpoint.Dispose());
        }
    }

    // The configured address now leads to another cluster. Watches and leases must not stay behind in the former one.
    private void LeaveCluster()
    {
        endpoints.SetLearned([]);
        Retire(_advertised.Keys);
        _retired.ForEach(static retired => retired.Endpoint.Abort());
    }

    private void Retire(IEnumerable<EndpointAddress> addresses)
    {
        foreach (var address in addresses.ToArray())
        {
            _retired.Add((_advertised[address], Stopwatch.GetTimestamp()));
            _advertised.Remove(address);
        }
    }

    private bool IsUnused((Endpoint Endpoint, long At) retired) => retired.Endpoint.IsIdle
        && Stopwatch.GetElapsedTime(retired.At) > CallTimeoutsBeforeDisposal * options.CallTimeout;
}
