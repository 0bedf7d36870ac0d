using Microsoft.AspNetCore.Http;
using Quorate.Server.Api.Http;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Dashboard;

/// <summary>
/// <c>GET /ui/api/events</c>: each open dashboard receives all its events on this one stream. The stream stays open
/// without a leader. It closes when the node stops, or with an <c>error</c> event when its credentials become invalid.
/// </summary>
internal sealed class EventsEndpoint(
    ServiceLayer services, IReadOnlyList<IEventSource> sources, Responder responder, TimeProvider time)
{
    /// <summary>The maximum number of open streams per node.</summary>
    public const int StreamsMax = 64;

    private static readonly TimeSpan AuthInterval = TimeSpan.FromSeconds(1);

    private static readonly Failure TooMany = new(
        FailureCode.TooManyRequests, $"{StreamsMax} dashboards are open on this node; close one or use another member");

    private readonly string[] _parameterNames = [.. sources.SelectMany(static source => source.ParameterNames)];
    private int _open;

    /// <summary>Handles the request.</summary>
    public Task GetAsync(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> query)
    {
        var parameters = Parameters.Of(query.ToString(), _parameterNames);
        return parameters.Fault is { } fault
            ? responder.SendErrorAsync(http, ApiError.Invalid(fault))
            : AdmitAsync(http, parameters);
    }

    private async Task AdmitAsync(HttpContext http, Parameters parameters)
    {
        try
        {
            await (Interlocked.Increment(ref _open) > StreamsMax
                ? responder.SendErrorAsync(http, TooMany)
                : StreamAsync(http, parameters));
        }
        finally
        {
            Interlocked.Decrement(ref _open);
        }
    }

    private async Task StreamAsync(HttpContext http, Parameters parameters)
    {
        ResponseWrites.BeginEvents(http.Response);
        if (HttpMethods.IsHead(http.Request.Method))
        {
            return;
        }

        using var closing = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, services.Stopping);
        using var stream = new EventStream(http, closing.Token);
        await Task.WhenAll(
        [
            .. sources.Select(source => RunAsync(() => source.RunAsync(stream, parameters, closing.Token), closing)),
            RunAsync(() => CloseWhenDeniedAsync(stream, closing), closing),
        ]);
    }

    private static async Task RunAsync(Func<Task> run, CancellationTokenSource closing)
    {
        try
        {
            await run();
        }
        catch (OperationCanceledException) when (closing.IsCancellationRequested)
        {
            // Cancellation is how a stream normally ends.
        }
        catch
        {
            await closing.CancelAsync();
            throw;
        }
    }

    // Closes the stream once its credentials are invalid, so that the dashboard notices that it needs a new token. A
    // watch, in contrast, stays open after its token expires.
    private async Task CloseWhenDeniedAsync(EventStream stream, CancellationTokenSource closing)
    {
        var (caller, denial) = (stream.Caller, (Failure?)null);
        while (denial is null)
        {
            await Task.Delay(AuthInterval, time, closing.Token);
            denial = caller.Credentials.Token is null
                ? services.Authorizer.Check(caller, Privilege.AnyUser)
                : (await services.Authorizer.AdmitAsync(caller.Credentials, Access.User, closing.Token)).Denial;
        }

        // Sending the error can block if the client has stopped reading. Set a deadline, so that the stream still
        // closes and the tasks that produce its events stop.
        closing.CancelAfter(AuthInterval);
        await stream.SendErrorAsync("error", denial);
        await closing.CancelAsync();
    }
}
