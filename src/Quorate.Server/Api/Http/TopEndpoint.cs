using System.Globalization;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Quorate.Client.Admin;
using Quorate.Raft;
using Quorate.Server.Api.Dashboard;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary><c>GET /top</c>: the busiest users, addresses and prefixes. It needs no leader.</summary>
internal sealed class TopEndpoint(
    ServiceLayer services, OtherMembers others, Responder responder, TimeSpan timeoutMax)
{
    private const int RowsMax = 100;

    private static readonly TimeSpan UsualTimeout = TimeSpan.FromSeconds(4);

    public Task GetAsync(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> query)
    {
        var asked = Parameters.Of(query.ToString(), "scope", "by", "limit", "timeout");
        var (scope, by) = (asked.Text("scope") ?? "cluster", asked.Text("by") ?? "requests");
        var timeout = asked.Time("timeout", timeoutMax) ?? UsualTimeout;
        var isNumber = int.TryParse(asked.Text("limit") ?? "10", CultureInfo.InvariantCulture, out var limit);
        var fault = asked.Fault ?? (scope is not ("cluster" or "member") ? "scope must be cluster or member"
            : by is not ("requests" or "bytes" or "time") ? "by must be requests, bytes or time"
            : !isNumber || limit is < 1 or > RowsMax ? $"limit must be from 1 to {RowsMax}"
            : null);
        return fault is null
            ? SendAsync(http, isCluster: scope == "cluster", by, limit, timeout)
            : responder.SendErrorAsync(http, ApiError.Invalid(fault));
    }

    private async Task SendAsync(HttpContext http, bool isCluster, string by, int limit, TimeSpan timeout)
    {
        var (status, caller) = (services.Cluster.Status, HttpCallers.CallerOf(http));
        var self = status.Raft.Self;
        NodeId[] ids = isCluster ? [.. status.Members.Select(static member => member.Id).Union([self])] : [self];
        var reports = await Task.WhenAll(ids.Select(ReadAsync));

        // Continue on the thread pool, because merging the members' reports takes too long for an I/O thread.
        await Task.Yield();
        var rows = reports.Where(static report => report.Rejected is null).SelectMany(static report => report.Value);
        var top = new TopReport
        {
            WindowSeconds = LoadTracker.WindowSeconds,
            Members = [.. ids.Zip(reports, (id, report) => new TopMember
            {
                Id = $"{id.Value:x16}", Name = status.Find(id)?.Name ?? "", Error = report.Rejected?.Message,
            })],
            Users = FindBusiest(rows, LoadGroup.Users, by, limit),
            Addresses = FindBusiest(rows, LoadGroup.Addresses, by, limit),
            Prefixes = FindBusiest(rows, LoadGroup.Prefixes, by, limit),
            Space = [.. (services.Monitor.FindFigures()?.Prefixes ?? [])
                .OrderByDescending(static row => row.Space.Stored).Take(limit).Select(static row => new TopSpace
                {
                    Name = Encoding.UTF8.GetString(row.Policy.Prefix), StoredBytes = row.Space.Stored,
                    HistoryBytes = row.Space.History,
                })],
        };
        var buffer = responder.Rent();
        JsonSerializer.Serialize(buffer.Json, top, UsageJson.Default.TopReport);
        responder.StampMember(http.Response, status.Raft);
        await responder.SendAsync(http.Response, buffer);

        async Task<Outcome<List<LoadRow>>> ReadAsync(NodeId id) => id == self
            ? services.Load.Read()
            : Parse(await others.GetAsync(id, caller, $"/top?scope=member&by={by}&limit={RowsMax}", timeout));
    }

    private static TopRow[] FindBusiest(IEnumerable<LoadRow> rows, LoadGroup group, string by, int limit) =>
    [
        .. rows.Where(row => row.Group == group)
            .AggregateBy(static row => row.Name, default(Cost), static (sum, row) => sum + row.Load)
            .OrderByDescending(row => by switch
            {
                "bytes" => row.Value.Bytes,
                "time" => row.Value.Time.Ticks,
                _ => row.Value.Requests,
            })
            .ThenBy(static row => row.Key, StringComparer.Ordinal).Take(limit)
            .Select(static row => new TopRow
            {
                Name = row.Key, Requests = row.Value.Requests, Bytes = row.Value.Bytes,
                Seconds = Math.Round(row.Value.Time.TotalSeconds, 6), Rejected = row.Value.Rejected,
            }),
    ];

    private static Outcome<List<LoadRow>> Parse(Outcome<(int Status, byte[] Body)> outcome)
    {
        if (!outcome.TryGet(out var response, out var error))
        {
            return error;
        }

        try
        {
            var root = JsonElement.Parse(response.Body);
            return response.Status switch
            {
                StatusCodes.Status200OK when root.Deserialize(UsageJson.Default.TopReport) is { WindowSeconds: > 0 } top
                    => RowsOf(LoadGroup.Users, top.Users).Concat(RowsOf(LoadGroup.Addresses, top.Addresses))
                        .Concat(RowsOf(LoadGroup.Prefixes, top.Prefixes)).ToList(),
                StatusCodes.Status404NotFound => Failure.Invalid("its release does not report load; upgrade it"),
                _ => Failure.Invalid($"{root.GetProperty("message")}"),
            };
        }
        catch (Exception wrong) when (wrong is JsonException or KeyNotFoundException or InvalidOperationException
            or OverflowException)
        {
            return Failure.Invalid($"it returned an invalid response with HTTP status {response.Status}");
        }
    }

    private static IEnumerable<LoadRow> RowsOf(LoadGroup group, IEnumerable<TopRow> rows) =>
        rows.OfType<TopRow>().Select(row => new LoadRow(
            group, row.Name, new Cost(row.Requests, row.Bytes, TimeSpan.FromSeconds(row.Seconds), row.Rejected)));
}
