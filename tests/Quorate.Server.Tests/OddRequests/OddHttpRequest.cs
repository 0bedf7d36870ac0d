using System.Net;

namespace Quorate.Server.Tests.OddRequests;

/// <summary>An HTTP request whose path and query (<c>Target</c>) are sent exactly as written.</summary>
internal sealed record OddHttpRequest(string Method, string Target, string? Body)
{
    public IReadOnlyList<(string Name, string Value)> Headers { get; init; } = [];

    public bool IsHttp2 { get; init; }

    /// <summary>Whether the response may stay open until the client leaves.</summary>
    public bool IsOpenEnded { get; init; }

    public OddCall ToCall(Func<HttpStatusCode, string, OddResult> resultOf) => new(
        () => $"HTTP/{(IsHttp2 ? "2" : "1.1")} {Method} {Target} {string.Join(' ', Headers)} {Body}",
        node => SendAsync(node, resultOf));

    private async Task<OddResult> SendAsync(OddNode node, Func<HttpStatusCode, string, OddResult> resultOf)
    {
        var raw = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        var url = new Uri(node.Running.ClientUrl + Target, raw);
        using var request = new HttpRequestMessage(HttpMethod.Parse(Method), url)
        {
            Content = Body is null ? null : new StringContent(Body, null, "application/x-www-form-urlencoded"),
            Version = IsHttp2 ? HttpVersion.Version20 : HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        Assert.All(Headers, header => Assert.True(request.Headers.TryAddWithoutValidation(header.Name, header.Value)));
        using var leave = new CancellationTokenSource(IsOpenEnded ? OddCall.OpenTime : Timeout.InfiniteTimeSpan);
        try
        {
            using var response = await node.Running.Client.SendAsync(request, leave.Token);
            return resultOf(response.StatusCode, await response.Content.ReadAsStringAsync());
        }
        catch (OperationCanceledException) when (leave.IsCancellationRequested)
        {
            return new OddResult(Succeeded: true);
        }
    }
}
