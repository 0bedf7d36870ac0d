using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http.Metrics;

/// <summary><c>/metrics</c>: etcd's metrics and our own; see docs/operations/monitoring.md.</summary>
internal sealed class MetricsEndpoint(
    ServiceLayer services, ServerMetrics metrics, Func<IEnumerable<Route>> routes, NodeTls? tls)
{
    private const int PagesOverBudgetMax = 32;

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

        var text = await BuildPageAsync(http.RequestAborted);
        _lastPageBytes = text.Length;
        http.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
        http.Response.ContentLength = text.Length;
        await ResponseWrites.WriteAsync(http, text, text.Length, http.RequestAborted);
    }

    private async Task<byte[]> BuildPageAsync(CancellationToken cancellationToken)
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

        return Encoding.UTF8.GetBytes(await page.PrintAsync(cancellationToken));
    }
}
