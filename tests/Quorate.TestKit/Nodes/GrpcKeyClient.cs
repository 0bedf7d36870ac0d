using Quorate.Client;

namespace Quorate.TestKit;

/// <summary>
/// Sends each request to the specified node through the .NET client. Each caller needs its own instance.
/// </summary>
internal sealed class GrpcKeyClient(TimeSpan timeout) : IKeyClient
{
    private readonly Dictionary<string, QuorateClient> _clients = [];

    public async Task<Outcome> PutAsync(string node, string key, string value)
    {
        try
        {
            await At(node).PutAsync(key, value);
            return Outcome.Acknowledged;
        }
        catch (QuorateException e)
        {
            return e.Reason == QuorateErrorReason.OutcomeUnknown ? Outcome.Unknown : Outcome.Refused;
        }
    }

    public async Task<string?> GetAsync(string node, string key) =>
        (await At(node).GetAsync(key)).First?.Value.ToString();

    public async ValueTask DisposeAsync()
    {
        foreach (var client in _clients.Values)
        {
            await client.DisposeAsync();
        }
    }

    private IKvClient At(string node)
    {
        if (!_clients.TryGetValue(node, out var client))
        {
            _clients[node] = client = new QuorateClient(new QuorateClientOptions
            {
                Endpoints = [node],
                CallTimeout = timeout,
                LeaderTimeout = TimeSpan.Zero,
                NeedsLeader = true,
                PreferLeader = false,
            });
        }

        return client.Kv;
    }
}
