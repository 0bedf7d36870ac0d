using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Http;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http.Metrics;

/// <summary><c>/metrics</c>: etcd's metrics and our own; see docs/operations/monitoring.md.</summary>
internal sealed class MetricsEndpoint(
    ServiceLayer services, ServerMetrics metrics, Func<IEnumerable<Route>> routes, NodeTls? tls)
{
    private const int PagesOverBudgetMax = 32;

    // A page is built in pooled buffers. One array of its size would cause full garbage collections.
    private static readonly PipeOptions Pooled = new(pauseWriterThreshold: 0, minimumSegmentSize: 64 << 10);

    private readonly Lazy<RpcCounters> _rpcs = new(static () => new RpcCounters());
    private readonly EvictingLimit _overBudget = new(PagesOverBudgetMax);
    private volatile int _lastPageBytes = 256 << 10;

    /// <summary><c>GET /metrics</c>. It contacts no other member, so it works without a leader.</summary>
    public Task GetAsync(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> query) => SendAsync(http);

    private async Task SendAsync(HttpContext http)
    {
        // Monitoring must work when memory is short, so a page that does not fit in the budget is sent anyway. Only a
        // few such requests run at once: a new one aborts the oldest, whose client is probably not reading.
        using var evicted = new CancellationTokenSource();
        using var entry = http.Features.Get<MemoryReservation>()?.TryReserve(_lastPageBytes) == false
            ? _overBudget.Add(http.Connection.RemoteIpAddress ?? IPAddress.Loopback, evicted)
            : null;
        await using var aborting = evicted.Token.Register(http.Abort);
        if (entry is not null)
        {
            // Let queued requests go first. A flood then evicts most of its own before their pages are built.
            await Task.Yield();
        }

        if (entry is { IsEvicted: true })
        {
            http.Abort();
            return;
        }

        var buffer = new Pipe(Pooled);
        try
        {
            await using (var output = buffer.Writer.AsStream())
            {
                await BuildPage().PrintAsync(output, http.RequestAborted);
                await _rpcs.Value.PrintAsync(metrics.Methods, output, http.RequestAborted);
            }

            await WriteAsync(http, (await buffer.Reader.ReadAsync()).Buffer);
        }
        finally
        {
            await buffer.Reader.CompleteAsync();
        }
    }

    private async Task WriteAsync(HttpContext http, ReadOnlySequence<byte> text)
    {
        _lastPageBytes = (int)text.Length;
        http.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
        http.Response.ContentLength = text.Length;
        foreach (var piece in text)
        {
            await ResponseWrites.WriteAsync(http, piece, text.Length, http.RequestAborted);
        }
    }

    private MetricsPage BuildPage()
    {
        var page = new MetricsPage();
        var figures = services.Monitor.FindFigures();
        MemberSeries.Write(page, services.Cluster.Status, services.Monitor.Node, figures);

        // Omit policy metrics while auth is on: reading policies needs the root role, and this route is anonymous.
        if (figures is not null && !services.Authorizer.Table.IsEnabled)
        {
            PolicySeries.Write(page, figures);
        }

        RequestSeries.Write(page, services, metrics, routes());
        ProcessSeries.Write(page);
        if (tls is not null)
        {
            TlsSeries.Write(page, tls);
        }

        if (services.Backups is { } backups)
        {
            BackupSeries.Write(page, backups);
        }

        return page;
    }
}
