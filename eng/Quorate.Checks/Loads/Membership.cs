using System.Net;
using System.Net.Http.Json;
using System.Text.Json;

namespace Quorate.Checks;

/// <summary>
/// Changes the membership over HTTP, at any node that responds. Temporary rejections are counted and retried.
/// </summary>
internal sealed class Membership(Cluster cluster) : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(30) };

    /// <summary>The number of rejections, by reason.</summary>
    public SortedDictionary<string, int> Refusals { get; } = new(StringComparer.Ordinal);

    /// <summary>Adds a running node and waits until it is a voter.</summary>
    public async Task AddAsync(ClusterNode node)
    {
        await ChangeAsync(HttpMethod.Post, "/members", AddressOf(node));
        cluster.Replace(gone: null, come: node);
        await VotesAsync(node.Name);
    }

    /// <summary>Replaces a member with a running node.</summary>
    public async Task ReplaceAsync(ClusterNode old, ClusterNode node)
    {
        await ChangeAsync(HttpMethod.Post, $"/members/{old.Name}/replace", AddressOf(node));
        await VotesAsync(node.Name);
        cluster.Replace(gone: old, come: node);
    }

    /// <summary>Removes a member; it may be the leader.</summary>
    public async Task RemoveAsync(ClusterNode node)
    {
        await ChangeAsync(HttpMethod.Delete, $"/members/{node.Name}", body: null);
        cluster.Replace(gone: node, come: null);
    }

    public void Dispose() => _http.Dispose();

    private static object AddressOf(ClusterNode node) => new { name = node.Name, peerUrls = new[] { node.PeerUrl } };

    private Task VotesAsync(string name) => Cluster.WaitAsync($"vote of {name}", Limit, async () =>
    {
        foreach (var node in cluster.Nodes)
        {
            try
            {
                var members = await _http.GetFromJsonAsync<JsonElement>($"{node.Url}/members");
                return members.GetProperty("members").EnumerateArray().Any(member =>
                    member.GetProperty("name").GetString() == name
                    && member.GetProperty("state").GetString() == "voter");
            }
            catch (HttpRequestException)
            {
                // Try the next node.
            }
        }

        return false;
    });

    private async Task ChangeAsync(HttpMethod method, string path, object? body)
    {
        var turn = 0;
        await Cluster.WaitAsync($"success of {method} {path}", Limit, async () =>
        {
            var nodes = cluster.Nodes;
            var url = nodes[turn++ % nodes.Count].Url + path;
            using var request = new HttpRequestMessage(method, url);
            request.Content = body is null ? null : JsonContent.Create(body);
            try
            {
                using var answer = await _http.SendAsync(request);
                return answer.IsSuccessStatusCode || await IsDoneAsync(method, answer);
            }
            catch (HttpRequestException)
            {
                Count("nobody answered");
                return false;
            }
        });
    }

    // Counts an error response, and returns whether the change is done anyway. A removal that gets a 404 is done: an
    // earlier attempt may have removed the member and lost its response.
    private async Task<bool> IsDoneAsync(HttpMethod method, HttpResponseMessage answer)
    {
        var error = await answer.Content.ReadFromJsonAsync<JsonElement>();
        var word = error.TryGetProperty("refusal", out var refusal) && refusal.ValueKind == JsonValueKind.String
            ? refusal.GetString()!
            : error.GetProperty("code").GetString()!;
        Count(word);
        return method == HttpMethod.Delete && answer.StatusCode == HttpStatusCode.NotFound;
    }

    private void Count(string word) => Refusals[word] = Refusals.GetValueOrDefault(word) + 1;
}
