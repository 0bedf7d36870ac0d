using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>The identity that a node reports, or why it could not be determined.</summary>
internal sealed record NodeResponse
{
    /// <summary>The node's membership state.</summary>
    public NodeState State { get; init; }

    /// <summary>The cluster id, as formatted by <c>GET /status</c>.</summary>
    public string ClusterId { get; init; } = "";

    /// <summary>Its member id, as <c>GET /status</c> writes it.</summary>
    public string MemberId { get; init; } = "";

    public string Name { get; init; } = "";

    /// <summary>The id of the node's data directory.</summary>
    public UInt128 Directory { get; init; }

    /// <summary>Why the node could not be identified; null on success.</summary>
    public string? Fault { get; init; }

    /// <summary>Whether no response was received.</summary>
    public bool IsSilent { get; init; }
}

/// <summary>Calls other nodes on their client ports, since they may not be in this node's cluster.</summary>
/// <param name="outgoing">Opens the connections.</param>
/// <param name="caller">The credentials to forward. Pass them only when calling known members.</param>
internal sealed class OtherNodes(OutgoingConnections outgoing, Credentials? caller = null)
{
    private const int ResponseBytesMax = 1024 * 1024;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Fetches a node's identity from its status.</summary>
    public async Task<NodeResponse> IdentifyAsync(string url)
    {
        var (body, fault, isSilent) = await SendAsync(HttpMethod.Get, url, "/status", content: null);
        if (body is null)
        {
            return new NodeResponse { Fault = fault, IsSilent = isSilent };
        }

        try
        {
            using var status = JsonDocument.Parse(body);
            return Read(status.RootElement);
        }
        catch (Exception wrong) when (wrong is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            return new NodeResponse { Fault = $"the server at {url} is not a Quorate node" };
        }
    }

    /// <summary>Stops a node gracefully, if it is the member that the request names.</summary>
    /// <returns>An error message, or null if the node is stopping.</returns>
    public async Task<string?> EndAsync(string url, StopOrder order)
    {
        using var content = new ByteArrayContent(BodyOf(order));
        content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        return (await SendAsync(HttpMethod.Post, url, "/kill", content)).Fault;
    }

    private static NodeResponse Read(JsonElement status)
    {
        var word = status.GetProperty("nodeState").GetString();
        var directory = status.GetProperty("directoryId").GetString();
        return new NodeResponse
        {
            // An unknown state comes from a later version. Assume that the node belongs to a cluster.
            State = NodeStateText.TryParse(word, out var state) ? state : NodeState.Member,
            ClusterId = status.GetProperty("clusterId").GetString() ?? "",
            MemberId = status.GetProperty("memberId").GetString() ?? "",
            Name = status.GetProperty("me").GetProperty("id").GetString() ?? "",
            Directory = UInt128.TryParse(directory, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var id)
                ? id
                : UInt128.Zero,
        };
    }

    private static byte[] BodyOf(StopOrder order)
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes))
        {
            json.WriteStartObject();
            json.WriteString("clusterId"u8, order.ClusterId);
            json.WriteString("memberId"u8, order.MemberId);
            json.WriteString("onBehalf"u8, order.OnBehalf);
            json.WriteEndObject();
        }

        return bytes.ToArray();
    }

    private async Task<(byte[]? Body, string? Fault, bool IsSilent)> SendAsync(
        HttpMethod method, string url, string path, HttpContent? content)
    {
        using var connection = outgoing.Open(url, RequestTimeout, ResponseBytesMax);
        if (connection is null)
        {
            return (null, $"'{url}' is not a valid address (example: 127.0.0.1:7150)", IsSilent: false);
        }

        try
        {
            using var request = new HttpRequestMessage(method, connection.UriOf(path)) { Content = content };
            foreach (var (name, value) in (caller ?? new(Address: null)).ToForwardedHeaders())
            {
                request.Headers.TryAddWithoutValidation(name, value);
            }

            await connection.ResolveAsync(CancellationToken.None);
            using var response = await connection.SendAsync(request, CancellationToken.None);
            var body = await response.Content.ReadAsByteArrayAsync();
            return response.StatusCode == HttpStatusCode.OK
                ? (body, null, IsSilent: false)
                : (null, $"{url} returned HTTP status {(int)response.StatusCode}{MessageOf(body)}", IsSilent: false);
        }
        catch (HttpRequestException fault)
        {
            // Explain returns a cause only if a server was reached, such as after a TLS failure.
            return connection.Explain(fault) is { } cause
                ? (null, $"{url}: {cause}", IsSilent: false)
                : (null, $"cannot reach {url}: {fault.Message}", IsSilent: true);
        }
        catch (TaskCanceledException)
        {
            return (null, $"timed out waiting for a response from {url}", IsSilent: true);
        }
    }

    // Returns a suffix such as ": this node is stopping"; empty if the body has no error message.
    private static string MessageOf(byte[] body)
    {
        try
        {
            using var answer = JsonDocument.Parse(body);
            var root = answer.RootElement;
            return root.ValueKind == JsonValueKind.Object
                && root.TryGetProperty("message", out var words) && words.ValueKind == JsonValueKind.String
                ? $": {words.GetString()}"
                : "";
        }
        catch (JsonException)
        {
            return "";
        }
    }
}
