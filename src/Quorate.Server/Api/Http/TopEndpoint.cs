using System.Globalization;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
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

    private static readonly (LoadGroup Group, string Field)[] Groups =
        [(LoadGroup.Users, "users"), (LoadGroup.Addresses, "addresses"), (LoadGroup.Prefixes, "prefixes")];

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
        var buffer = responder.Rent();
        var json = buffer.Json;
        json.WriteStartObject();
        json.WriteNumber("windowSeconds"u8, LoadTracker.WindowSeconds);
        json.WriteStartArray("members"u8);
        foreach (var (id, report) in ids.Zip(reports))
        {
            json.WriteStartObject();
            json.WriteString("id"u8, $"{id.Value:x16}");
            json.WriteString("name"u8, status.Find(id)?.Name ?? "");
            if (report.Refused is { } error)
            {
                json.WriteString("error"u8, error.Message);
            }

            json.WriteEndObject();
        }

        json.WriteEndArray();
        var rows = reports.Where(static report => report.Refused is null).SelectMany(static report => report.Value);
        foreach (var (group, field) in Groups)
        {
            WriteBusiest(json, field, rows.Where(row => row.Group == group), by, limit);
        }

        json.WriteEndObject();
        responder.StampMember(http.Response, status.Raft);
        await responder.SendAsync(http.Response, buffer);

        async Task<Outcome<List<LoadRow>>> ReadAsync(NodeId id) => id == self
            ? services.Load.Read()
            : Parse(await others.GetAsync(id, caller, $"/top?scope=member&by={by}&limit={RowsMax}", timeout));
    }

    private static void WriteBusiest(Utf8JsonWriter json, string field, IEnumerable<LoadRow> rows, string by, int limit)
    {
        var busiest = rows.AggregateBy(static row => row.Name, default(Cost), static (sum, row) => sum + row.Load)
            .OrderByDescending(row => by switch
            {
                "bytes" => row.Value.Bytes,
                "time" => row.Value.Time.Ticks,
                _ => row.Value.Requests,
            })
            .ThenBy(static row => row.Key, StringComparer.Ordinal);
        json.WriteStartArray(field);
        foreach (var (name, load) in busiest.Take(limit))
        {
            json.WriteStartObject();
            json.WriteString("name"u8, name);
            json.WriteNumber("requests"u8, load.Requests);
            json.WriteNumber("bytes"u8, load.Bytes);
            json.WriteNumber("seconds"u8, Math.Round(load.Time.TotalSeconds, 6));
            json.WriteNumber("rejected"u8, load.Rejected);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static Outcome<List<LoadRow>> Parse(Outcome<(int Status, byte[] Body)> outcome)
    {
        if (!outcome.TryGet(out var response, out var error))
        {
            return error;
        }

        try
        {
            using var document = JsonDocument.Parse(response.Body);
            var root = document.RootElement;
            return response.Status switch
            {
                StatusCodes.Status200OK => Groups.SelectMany(
                    of => root.GetProperty(of.Field).EnumerateArray().Select(row => ParseRow(of.Group, row))).ToList(),
                StatusCodes.Status404NotFound => Failure.Invalid("its release does not report load; upgrade it"),
                _ => Failure.Invalid($"{root.GetProperty("message")}"),
            };
        }
        catch (Exception wrong) when (wrong is JsonException or KeyNotFoundException or InvalidOperationException
            or FormatException or OverflowException)
        {
            return Failure.Invalid($"it returned an invalid response with HTTP status {response.Status}");
        }
    }

    private static LoadRow ParseRow(LoadGroup group, JsonElement row) => new(
        group, $"{row.GetProperty("name")}", new Cost(
            row.GetProperty("requests").GetInt64(), row.GetProperty("bytes").GetInt64(),
            TimeSpan.FromSeconds(row.GetProperty("seconds").GetDouble()), row.GetProperty("rejected").GetInt64()));
}
