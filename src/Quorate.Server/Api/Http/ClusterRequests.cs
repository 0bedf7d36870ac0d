using Microsoft.AspNetCore.Http;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary>A cluster request whose common parameters have been validated.</summary>
/// <param name="Http">The request.</param>
/// <param name="Rest">The part of the path that matched the route's wildcard, still percent-encoded.</param>
/// <param name="Force">Allows a change even if the cluster may lose its quorum.</param>
/// <param name="Options">The caller and the deadline.</param>
internal sealed record ClusterRequest(HttpContext Http, string Rest, bool Force, CallOptions Options);

/// <summary>Parses the parameters that all cluster requests share: <c>?timeout=</c> and <c>?force=</c>.</summary>
internal sealed class ClusterRequests(
    Responder responder, TimeProvider time, TimeSpan usualTimeout, TimeSpan timeoutMax)
{
    /// <summary>Wraps a handler so that the common parameters are parsed and validated first.</summary>
    public RouteHandler Timed(Func<ClusterRequest, Task> handler) => Timed((request, _) => handler(request), []);

    /// <summary>Wraps a handler that accepts further parameters besides the common ones.</summary>
    public RouteHandler Timed(Func<ClusterRequest, Parameters, Task> handler, string[] more) => (http, rest, query) =>
    {
        var parameters = Parameters.Of(query.ToString(), ["timeout", "force", .. more]);
        var timeout = parameters.Time("timeout", timeoutMax) ?? usualTimeout;
        var force = parameters.Flag("force");
        return parameters.Fault is { } fault
            ? responder.SendErrorAsync(http, ApiError.Invalid(fault))
            : handler(new ClusterRequest(http, rest.ToString(), force, OptionsOf(http, timeout)), parameters);
    };

    /// <summary>The call options with the default timeout.</summary>
    public CallOptions OptionsOf(HttpContext http) => OptionsOf(http, usualTimeout);

    private CallOptions OptionsOf(HttpContext http, TimeSpan timeout) =>
        new(Deadline.After(time, timeout), HttpCallers.CallerOf(http)) { CallerGone = http.RequestAborted };
}
