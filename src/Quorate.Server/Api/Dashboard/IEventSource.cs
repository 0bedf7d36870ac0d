using Quorate.Server.Api.Http;

namespace Quorate.Server.Api.Dashboard;

/// <summary>Contributes events to the stream of each open dashboard. One instance serves all streams.</summary>
internal interface IEventSource
{
    /// <summary>The query parameters of <c>/ui/api/events</c> that this source reads.</summary>
    IEnumerable<string> ParameterNames { get; }

    /// <summary>Sends events until it is cancelled. If it returns earlier, the other sources continue.</summary>
    /// <remarks>The caller is already authenticated. The source must check any further permissions itself.</remarks>
    Task RunAsync(EventStream stream, Parameters parameters, CancellationToken cancellationToken);
}
