using System.Text;
using Microsoft.AspNetCore.Http;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http.Metrics;

/// <summary><c>/metrics</c>: etcd's metrics and our own; see docs/operations/monitoring.md.</summary>
internal sealed class MetricsEndpoint(
    ServiceLayer services, ServerMetrics metrics, Func<IEnumerable<Route>> routes, NodeTls? tls)
{
    /// <summary><c>GET /metrics</c>. It contacts no other member, so it works without a leader.</summary>
    public Task GetAsync(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> query) => SendAsync(http);

    private async Task SendAsync(HttpContext http)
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

        var text = Encoding.UTF8.GetBytes(await page.PrintAsync(http.RequestAborted));

        // Only HTTP/2 responses are charged to the memory budget. HTTP/1.1 is exempt so that monitoring works when
        // memory is short. That is safe, because such a connection holds only one response at a time.
        if (HttpProtocol.IsHttp2(http.Request.Protocol)
            && http.Features.Get<MemoryReservation>() is { } memory && !memory.TryReserve(text.Length))
        {
            await OverBudget.SendAsync(http, memory.Reject());
            return;
        }

        http.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
        http.Response.ContentLength = text.Length;
        await ResponseWrites.WriteAsync(http, text, text.Length, http.RequestAborted);
    }
}
