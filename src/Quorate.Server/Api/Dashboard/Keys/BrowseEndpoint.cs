using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Quorate.Server.Api.Http;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Dashboard;

/// <summary>
/// The dashboard's routes for reading keys, leases and locks. The dashboard's writes use the usual APIs.
/// </summary>
internal sealed class BrowseEndpoint(ServiceLayer services, TimeProvider time, Responder responder)
{
    private const int KeysMax = 100, VersionsMax = 25, LeasesMax = 50, LocksMax = 25;

    private readonly BrowseCalls _browse = services.Browse;

    /// <summary>The keys and folders directly under <c>prefix</c> or, with <c>flat</c>, all of its keys.</summary>
    public Task ListAsync(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> text)
    {
        var query = Parse(text, "prefix", "cursor", "limit", "flat");
        var page = PageOf(query) with { IsFlat = query.Flag("flat") };
        return SendJsonAsync(http, query, options => _browse.ListAsync(page, options), BrowseJson.Write);
    }

    /// <summary>The keys under <c>prefix</c> that contain <c>text</c>, optionally also <c>deleted</c> ones.</summary>
    public Task SearchAsync(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> text)
    {
        var query = Parse(text, "prefix", "cursor", "limit", "text", "values", "deleted");
        var page = PageOf(query);
        var search = new KeySearch(query.SearchText, query.Flag("values"), query.Flag("deleted"))
        {
            Pattern = query.SearchPattern,
        };
        return SendJsonAsync(http, query, options => _browse.SearchAsync(page, search, options), BrowseJson.Write);
    }

    /// <summary>The versions of <c>key</c>, newest first, optionally only those <c>before</c> a revision.</summary>
    public Task HistoryAsync(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> text)
    {
        var query = Parse(text, "key", "before", "limit");
        var (key, before, limit) = (query.Key, query.Number("before", long.MaxValue), query.Limit(VersionsMax));
        return SendJsonAsync(
            http, query, options => _browse.HistoryAsync(key, before, limit, options), BrowseJson.Write);
    }

    /// <summary>The bytes that were written to <c>key</c> in <c>revision</c>.</summary>
    public Task ValueAsync(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> text)
    {
        var query = Parse(text, "key", "revision");
        var (key, revision) = (query.Key, query.Number("revision", otherwise: 0));
        return ServeAsync(http, query, options => _browse.ValueAsync(key, revision, options), async value =>
        {
            if (value is null)
            {
                await responder.SendErrorAsync(http, ApiError.NotFound(
                    $"the key has no version with revision {revision}; it may have been compacted"));
            }
            else if (await ReserveOrRejectAsync(http, value.Length))
            {
                // Whatever the bytes look like, a browser must not render them.
                http.Response.Headers.XContentTypeOptions = "nosniff";
                await responder.SendBytesAsync(http.Response, value);
            }
        });
    }

    /// <summary>A page of leases or, with <c>id</c>, one lease and a page of its keys.</summary>
    public Task LeasesAsync(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> text)
    {
        var query = Parse(text, "id", "cursor", "limit");
        if (query.Has("id"))
        {
            var (id, cursor, keys) = (query.Lease("id"), query.Bytes("cursor"), query.Limit(KeysMax));
            return SendJsonAsync(
                http, query, options => _browse.LeaseAsync(id, cursor, keys, options), BrowseJson.Write);
        }

        var (from, limit) = (query.Lease("cursor"), query.Limit(LeasesMax));
        return SendJsonAsync(http, query, options => _browse.LeasesAsync(from, limit, options), BrowseJson.Write);
    }

    /// <summary>A page of locks and elections.</summary>
    public Task LocksAsync(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> text)
    {
        var query = Parse(text, "cursor", "limit");
        var (cursor, limit) = (query.Bytes("cursor"), query.Limit(LocksMax));
        return SendJsonAsync(http, query, options => _browse.LocksAsync(cursor, limit, options), BrowseJson.Write);
    }

    private static BrowseQuery Parse(ReadOnlySpan<char> text, params string[] names) =>
        new(Parameters.Of(text.ToString(), [.. names, "level"]));

    private static PageQuery PageOf(BrowseQuery query) =>
        new(query.Bytes("prefix"), query.Bytes("cursor"), query.Limit(KeysMax));

    private Task SendJsonAsync<T>(
        HttpContext http, BrowseQuery query, Func<CallOptions, ValueTask<Outcome<T>>> read,
        Action<Utf8JsonWriter, T> write) => ServeAsync(http, query, read, async page =>
        {
            var buffer = responder.Rent();
            write(buffer.Json, page);
            if (await ReserveOrRejectAsync(http, buffer.Length))
            {
                await responder.SendAsync(http.Response, buffer);
            }
        });

    private async Task ServeAsync<T>(
        HttpContext http, BrowseQuery query, Func<CallOptions, ValueTask<Outcome<T>>> read, Func<T, Task> send)
    {
        var options = KeyQuery.Empty.ToOptions(http, time, services.UsualTimeout)
            with
        { Level = query.Level, CallerGone = http.RequestAborted };
        http.Response.Headers.CacheControl = "no-store";
        var outcome = query.Error is { } invalid ? Failure.Invalid(invalid) : await read(options);
        await (outcome.TryGet(out var result, out var error) ? send(result) : responder.SendErrorAsync(http, error));
    }

    // Rejects the request if its response exceeds the memory budget. It does not wait, because the response is already
    // built and would hold its memory meanwhile.
    private async ValueTask<bool> ReserveOrRejectAsync(HttpContext http, long bytes)
    {
        if (http.Features.Get<MemoryReservation>() is { } memory && !memory.TryReserve(bytes))
        {
            await responder.SendErrorAsync(http, memory.Reject());
            return false;
        }

        return true;
    }
}
