using DotNext.Net.Cluster.Consensus.Raft;
using Microsoft.AspNetCore.Http;

namespace Quorate.DotNextFront;

/// <summary>The subset of Quorate's HTTP API that the load generator and scripts use. Puts are not forwarded.</summary>
internal sealed class Door(IRaftCluster cluster, Store store, string name)
{
    private const string Keys = "/key/";

    public async Task AnswerAsync(HttpContext context)
    {
        var path = context.Request.Path.Value ?? "";
        var isKey = path.StartsWith(Keys, StringComparison.Ordinal);
        try
        {
            await (context.Request.Method switch
            {
                "PUT" when isKey => PutAsync(context, path[Keys.Length..]),
                "GET" when isKey => GetAsync(context, path[Keys.Length..]),
                "GET" when path == "/status" => StatusAsync(context),
                "GET" when path == "/health" => EndAsync(context, cluster.Leader is null ? 503 : 200),
                _ => EndAsync(context, 400),
            });
        }
        catch (Exception e) when (e is NotLeaderException or QuorumUnreachableException)
        {
            // The outcome is unknown: the put may have reached the log before the node lost leadership.
            await EndAsync(context, 502);
        }
    }

    private static Task EndAsync(HttpContext context, int status)
    {
        context.Response.StatusCode = status;
        return Task.CompletedTask;
    }

    private async Task PutAsync(HttpContext context, string key)
    {
        if (context.Request.ContentLength is not (<= 1_500_000 and long length))
        {
            await EndAsync(context, 400);
            return;
        }

        var put = Store.NewPut(key, (int)length);
        await context.Request.Body.ReadExactlyAsync(put.AsMemory(put.Length - (int)length));
        await cluster.ReplicateAsync(new ReadOnlyMemory<byte>(put));
    }

    private async Task GetAsync(HttpContext context, string key)
    {
        if (context.Request.Query["level"] != "stale")
        {
            // Use the strong barrier. The weak one contacts no follower, so a deposed leader could return stale values.
            await cluster.ApplyReadBarrierAsync(ReadBarrierType.Strong);
        }

        context.Response.StatusCode = store.TryGet(key, out var value) ? 200 : 404;
        context.Response.ContentLength = value.Length;
        await context.Response.Body.WriteAsync(value);
    }

    // The benchmark scripts read "role" to find the leader. The fields after "commit" are placeholders that the
    // scripts' parser requires.
    private Task StatusAsync(HttpContext context) => context.Response.WriteAsync(
        $$"""
        {"me":{"id":"{{name}}"},"role":"{{(cluster.Leader is { IsRemote: false } ? "leader" : "follower")}}",
        "commit":{{cluster.AuditTrail.LastCommittedEntryIndex}},"applied":0,"first":0,"hash":"","hashIndex":0,"syncs":0}
        """);
}
