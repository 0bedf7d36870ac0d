using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Grpc.Core;
using Quorate.Client.Calls;

namespace Quorate.Client.Admin;

/// <summary>A request to an admin route. The path includes the query and is sent exactly as written.</summary>
internal sealed record AdminRequest(HttpMethod Method, string Path, string? Json = null)
{
    public bool FollowsRedirect { get; init; } = true;

    /// <summary>The node that other nodes redirect this request to, for error messages.</summary>
    public string ServedBy { get; init; } = "the leader";

    public bool IsRead => Method == HttpMethod.Get;

    public bool HasServerTimeout => Path.Contains("?timeout=", StringComparison.Ordinal);
}

/// <summary>A successful response from an admin route.</summary>
internal sealed record AdminResponse(AdminHeader Header, byte[] Body)
{
    public string Text => Encoding.UTF8.GetString(Body);

    /// <summary>Parses the body; returns null if it is not the expected JSON.</summary>
    public T? TryRead<T>(JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(Body, type);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public T Read<T>(JsonTypeInfo<T> type)
        where T : class => TryRead(type) ?? throw NotQuorate();

    public HttpFault NotQuorate() => HttpFault.NotQuorate(Header.Endpoint);
}

/// <summary>Makes HTTP attempts for <see cref="Caller"/>, which picks the endpoints and retries.</summary>
internal sealed class HttpCalls(Caller caller, QuorateClientOptions options)
{
    private const int RedirectsMax = 3;

    // Extra time for the node to report its own timeout, because that error includes the request's outcome. The
    // client's deadline then expires only if the node hangs.
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    /// <summary>Sends a request to one endpoint or, if that is null, to the configured ones.</summary>
    /// <param name="endpoint">The endpoint.</param>
    /// <param name="request">The request.</param>
    /// <param name="read">Parses the response. It may throw an <see cref="HttpFault"/> to fail the attempt.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<T> SendAsync<T>(
        string? endpoint, AdminRequest request, Func<AdminResponse, T> read, CancellationToken cancellationToken)
    {
        var (result, _) = endpoint is null
            ? await caller.AskAsync(AttemptAsync, request, request.IsRead, logsIn: false, cancellationToken)
                .ConfigureAwait(false)
            : await caller.AskOneAsync(endpoint, AttemptAsync, request, logsIn: false, cancellationToken)
                .ConfigureAwait(false);
        return result;

        async Task<T> AttemptAsync(Endpoint to, AdminRequest what, CallOptions limits)
        {
            // A read splits its timeout among the endpoints, so that one hung node cannot use it up. A write gets all
            // of it, because it cannot be retried at another node.
            var left = limits.Deadline!.Value - DateTime.UtcNow + (what.HasServerTimeout ? Grace : TimeSpan.Zero);
            var share = endpoint is null && what.IsRead && caller.Endpoints.Count > 1
                ? options.CallTimeout / caller.Endpoints.Count
                : left;
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            deadline.CancelAfter(left > TimeSpan.Zero ? left : TimeSpan.Zero);
            var following = FollowAsync(to, what, deadline.Token, cancellationToken);
            if (share < left)
            {
                // A distant node gets more than its share, up to half of the remaining time. Its distance is known only
                // once the request has connected.
                await ((Task)following).WaitAsync(share, cancellationToken)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                var allowed = Math.Min(to.AllowForDistance(share).Ticks, left.Ticks / 2);
                deadline.CancelAfter(TimeSpan.FromTicks(Math.Max(0, allowed - share.Ticks)));
            }
            else if (endpoint is null && what.IsRead && caller.Endpoints.Count == 1)
            {
                following = HedgeAsync(following, to, what, left / 2, deadline, cancellationToken);
            }

            return read(await following.ConfigureAwait(false));
        }
    }

    // The only endpoint may lead to several members, so a read without a response is sent again on a new connection.
    // The first request continues, because its member may only be slow.
    private async Task<AdminResponse> HedgeAsync(
        Task<AdminResponse> first, Endpoint to, AdminRequest request, TimeSpan delay, CancellationTokenSource deadline,
        CancellationToken cancellationToken)
    {
        await ((Task)first).WaitAsync(delay > TimeSpan.Zero ? delay : TimeSpan.Zero, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (first.IsCompleted || deadline.IsCancellationRequested)
        {
            return await first.ConfigureAwait(false);
        }

        to.OnHttpFailed(HttpFault.TimedOut(to.Name));
        var second = FollowAsync(to, request, deadline.Token, cancellationToken);
        await Task.WhenAny(first, second).ConfigureAwait(false);
        var winner = second.IsCompletedSuccessfully ? second : first;
        await ((Task)winner).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await deadline.CancelAsync().ConfigureAwait(false);
        await ((Task)Task.WhenAll(first, second)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await winner.ConfigureAwait(false);
    }

    private async Task<AdminResponse> FollowAsync(
        Endpoint first, AdminRequest request, CancellationToken deadline, CancellationToken cancellationToken)
    {
        var endpoint = first;
        for (var redirects = 0; ; redirects++)
        {
            HttpResponseMessage message;
            try
            {
                message = await SendLoggedInAsync(endpoint, request, deadline, cancellationToken).ConfigureAwait(false);
            }
            catch (HttpFault fault) when (redirects > 0 && fault.IsNotDone)
            {
                throw fault.AfterRedirect(first.Name, endpoint.Name, request.ServedBy);
            }

            using (message)
            {
                if (RedirectTarget(message) is not { } target)
                {
                    return await ReadAsync(endpoint.Name, message, cancellationToken).ConfigureAwait(false);
                }

                var leader = caller.Endpoints.NameOf(target);
                if (!request.FollowsRedirect || redirects == RedirectsMax)
                {
                    throw new HttpFault(
                        QuorateErrorReason.Refused,
                        $"{endpoint.Name} is not {request.ServedBy} and redirects to {leader}",
                        new ErrorDetails("not_leader"));
                }

                if (await CheckRedirectAsync(endpoint, target, deadline, cancellationToken).ConfigureAwait(false)
                    is { } objection)
                {
                    throw new HttpFault(
                        QuorateErrorReason.Refused,
                        $"{endpoint.Name} redirects to {leader}, which {objection}; "
                        + $"connect to {request.ServedBy} directly",
                        new ErrorDetails("unsafe_redirect"));
                }

                endpoint = caller.Endpoints.Find(leader);
            }
        }
    }

    // Returns why the redirect must not be followed, or null.
    private async Task<string?> CheckRedirectAsync(
        Endpoint from, EndpointAddress to, CancellationToken deadline, CancellationToken cancellationToken)
    {
        if (from.IsDowngradeTo(to))
        {
            return "does not use TLS";
        }

        if (from.Session is null || caller.Endpoints.IsConfigured(to))
        {
            return null;
        }

        try
        {
            using var message = await SendLoggedInAsync(
                from, new(HttpMethod.Get, "members"), deadline, cancellationToken).ConfigureAwait(false);
            var response = await ReadAsync(from.Name, message, cancellationToken).ConfigureAwait(false);
            var urls = (response.Read(AdminJson.Default.MembersBody).Members ?? []).SelectMany(one => one.ClientUrls);
            return urls.Any(url => EndpointAddress.TryParse(url, defaultsToTls: false, out _) == to)
                ? null
                : "is not the URL of any member";
        }
        catch (HttpFault fault)
        {
            return $"could not be checked against the member list ({fault.Message})";
        }
    }

    private async Task<HttpResponseMessage> SendLoggedInAsync(
        Endpoint endpoint, AdminRequest request, CancellationToken deadline, CancellationToken cancellationToken)
    {
        if (endpoint is not { Session: { } session, Http: not null })
        {
            return await SendOnceAsync(endpoint, request, null, deadline, cancellationToken).ConfigureAwait(false);
        }

        for (var refreshes = 0; ; refreshes++)
        {
            var login = await LogInAsync(endpoint, session, deadline, cancellationToken).ConfigureAwait(false);
            var message = await SendOnceAsync(endpoint, request, login.Authorization, deadline, cancellationToken)
                .ConfigureAwait(false);
            var reason = message.StatusCode switch
            {
                HttpStatusCode.Unauthorized => QuorateErrorReason.Unauthenticated,
                HttpStatusCode.Forbidden => QuorateErrorReason.PermissionDenied,
                _ => QuorateErrorReason.Refused,
            };
            if (!session.TryRefresh(login, reason, refreshes))
            {
                return message;
            }

            message.Dispose();
            await Session.DelayAsync(refreshes, cancellationToken).ConfigureAwait(false);
        }
    }

    // If the login call returns an error other than invalid credentials, fall back to basic authentication. The admin
    // request itself may still succeed, or return a more useful error.
    private async Task<Login> LogInAsync(
        Endpoint endpoint, Session session, CancellationToken deadline, CancellationToken cancellationToken)
    {
        try
        {
            return await session.GetAsync(endpoint, DateTime.UtcNow + (options.CallTimeout / 2), deadline)
                .ConfigureAwait(false);
        }
        catch (RpcException cause)
        {
            return CallFault.Of(cause) is { Reason: QuorateErrorReason.Unauthenticated } fault
                ? throw new HttpFault(fault.Reason, fault.Message, new("unauthenticated"), cause)
                {
                    IsTransient = fault.IsTransient,
                }
                : session.Basic ?? throw HttpFault.NotConnected("the credentials callback timed out", cause);
        }
        catch (OperationCanceledException cause) when (!cancellationToken.IsCancellationRequested)
        {
            throw HttpFault.NotConnected($"cannot reach {endpoint.Name}: the login timed out", cause);
        }
    }

    private static async Task<HttpResponseMessage> SendOnceAsync(
        Endpoint endpoint, AdminRequest request, string? authorization, CancellationToken deadline,
        CancellationToken cancellationToken)
    {
        var http = endpoint.Http ?? throw new HttpFault(
            QuorateErrorReason.Unsupported, "admin calls need a network endpoint; this client is in-process",
            new ErrorDetails("precondition_failed"));

        // Turn off URL canonicalization, which could alter a member name in the path: a name may contain "/" or be
        // "..".
        var url = new Uri(
            $"{http.BaseAddress}{request.Path}",
            new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        using var message = new HttpRequestMessage(request.Method, url)
        {
            Headers = { Authorization = authorization is null ? null : Split(authorization) },

            // Give every write a body, even an empty one. The HTTP handler silently resends a request without one when
            // the connection breaks.
            Content = request.Json is { } json ? new StringContent(json, Encoding.UTF8, "application/json")
                : request.IsRead ? null
                : new ByteArrayContent([]),
        };
        try
        {
            return await http.SendAsync(message, deadline).ConfigureAwait(false);
        }
        catch (OperationCanceledException cause)
            when (cause.InnerException is TimeoutException && !deadline.IsCancellationRequested)
        {
            throw HttpFault.NotConnected($"cannot reach {endpoint.Name}: connection timed out", cause);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw HttpFault.TimedOut(endpoint.Name);
        }
        catch (Exception cause) when (CallFault.IsTransportError(cause))
        {
            throw HttpFault.Of(endpoint.Name, cause, isWrite: !request.IsRead);
        }
    }

    private static AuthenticationHeaderValue Split(string authorization) =>
        new(authorization.Split(' ')[0], authorization.Split(' ', 2)[1]);

    private static async Task<AdminResponse> ReadAsync(
        string endpoint, HttpResponseMessage message, CancellationToken cancellationToken)
    {
        var response = new AdminResponse(
            new AdminHeader(endpoint, (long)Number("Quorate-Revision"), Number("Quorate-Term")),
            await message.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false));
        return message.IsSuccessStatusCode
            ? response
            : throw HttpFault.Of(endpoint, message.StatusCode, response.TryRead(AdminJson.Default.ErrorBody));

        ulong Number(string header) => message.Headers.TryGetValues(header, out var values)
            && ulong.TryParse(values.First(), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                ? number
                : 0;
    }

    private static EndpointAddress? RedirectTarget(HttpResponseMessage message) =>
        message is { StatusCode: HttpStatusCode.TemporaryRedirect, Headers.Location: { IsAbsoluteUri: true } to }
            ? EndpointAddress.OfRedirect(to)
            : null;
}
