using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;

namespace Quorate.TestKit;

/// <summary>A client for the HTTP API. Each call names the node to send the request to.</summary>
public sealed class Client(TimeSpan timeout, SslClientAuthenticationOptions? tls = null) : IKeyClient
{
    private readonly HttpClient _http = new(
        new SocketsHttpHandler { MaxConnectionsPerServer = 1024, SslOptions = tls ?? new() })
    {
        Timeout = timeout,
    };

    public async Task<Outcome> PutAsync(string node, string key, string value)
    {
        try
        {
            using var content = new ByteArrayContent(Encoding.UTF8.GetBytes(value));
            content.Headers.ContentType = new("application/octet-stream");
            using var answer = await _http.PutAsync($"{node}/key/{key}", content);
            return answer.StatusCode switch
            {
                >= HttpStatusCode.OK and < HttpStatusCode.MultipleChoices => Outcome.Acknowledged,
                HttpStatusCode.InternalServerError or HttpStatusCode.BadGateway or HttpStatusCode.GatewayTimeout
                    => Outcome.Unknown,
                _ => Outcome.Refused,
            };
        }
        catch (HttpRequestException e)
            when (e.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
        {
            return Outcome.Refused;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return Outcome.Unknown;
        }
    }

    public Task<string?> GetAsync(string node, string key) => GetAsync(node, key, waitsForLeader: false);

    /// <summary>
    /// Returns a key's value, or null if it does not exist. During an election, the call either waits for a leader or
    /// fails at once, as the caller chooses.
    /// </summary>
    public async Task<string?> GetAsync(string node, string key, bool waitsForLeader)
    {
        var query = waitsForLeader ? "?wait=10s" : "";
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{node}/key/{key}{query}");
        request.Headers.Accept.Add(new("application/octet-stream"));
        using var answer = await _http.SendAsync(request);
        if (answer.StatusCode == HttpStatusCode.NotFound)
        {
            return null;
        }

        answer.EnsureSuccessStatusCode();
        return await answer.Content.ReadAsStringAsync();
    }

    /// <summary>The node's status, null when it does not answer.</summary>
    public async Task<NodeStatus?> StatusAsync(string node)
    {
        try
        {
            using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(2));
            await using var answer = await _http.GetStreamAsync($"{node}/status", limit.Token);
            using var json = await JsonDocument.ParseAsync(answer, cancellationToken: limit.Token);
            return NodeStatus.From(json.RootElement);
        }
        catch (Exception e)
            when (e is HttpRequestException or OperationCanceledException or JsonException or IOException)
        {
            return null;
        }
    }

    /// <summary>The value of each series in the node's metrics, by its name and labels.</summary>
    public async Task<Dictionary<string, double>> ReadMetricsAsync(string node, CancellationToken cancellationToken) =>
        (await _http.GetStringAsync($"{node}/metrics", cancellationToken))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(static line => line[0] != '#')
            .ToDictionary(
                static line => line[..line.LastIndexOf(' ')],
                static line => double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));

    /// <summary>Whether a Quorate or etcd node reports that it is healthy.</summary>
    public async Task<bool> IsHealthyAsync(string node)
    {
        try
        {
            using var answer = await _http.GetAsync($"{node}/health");
            return answer.IsSuccessStatusCode;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return false;
        }
    }

    /// <summary>Drops the history below the current revision.</summary>
    public async Task CompactAsync(string node)
    {
        using var answer = await _http.PostAsync($"{node}/compact", content: null);
        answer.EnsureSuccessStatusCode();
    }

    /// <summary>Makes a member start an election.</summary>
    public async Task ElectAsync(string node)
    {
        using var answer = await _http.PostAsync($"{node}/election", content: null);
    }

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return ValueTask.CompletedTask;
    }
}
