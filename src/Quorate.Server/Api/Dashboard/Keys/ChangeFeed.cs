using Quorate.Server.Api.Http;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Dashboard;

/// <summary>
/// Streams key changes to the dashboard as <c>changes</c> events. The <c>changes</c> parameter gives the key prefix.
/// The stream starts after the revision in <c>changes_after</c>, or by default with the most recent changes. The feed
/// polls this member's history instead of using a watch, so it adds no cost to writes. It sends at most one event of
/// bounded size per polling interval.
/// </summary>
internal sealed class ChangeFeed(ServiceLayer services, TimeProvider time) : IEventSource
{
    private const string Type = "changes";

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250), BusyInterval = TimeSpan.FromSeconds(1);

    /// <inheritdoc/>
    public IEnumerable<string> ParameterNames => [Type, "changes_after"];

    /// <inheritdoc/>
    public async Task RunAsync(EventStream stream, Parameters parameters, CancellationToken cancellationToken)
    {
        var query = new BrowseQuery(parameters);
        var (prefix, after) = (query.Bytes(Type), query.Number("changes_after", otherwise: 0));
        if (query.Error is { } invalid)
        {
            await stream.SendErrorAsync(Type, Failure.Invalid(invalid));
        }
        else if (query.Has(Type))
        {
            await FollowAsync(stream, prefix, after, cancellationToken);
        }
    }

    private async Task FollowAsync(EventStream stream, byte[] prefix, long after, CancellationToken cancellationToken)
    {
        for (var isFirst = true; ; isFirst = false)
        {
            while (!isFirst && services.Cluster.Status.Revision.Value <= after)
            {
                await Task.Delay(Interval, time, cancellationToken);
            }

            var options = new CallOptions(Deadline.After(time, services.UsualTimeout), stream.Caller)
            {
                Level = ReadLevel.Stale,
                CallerGone = cancellationToken,
            };
            var isBusy = true;
            if ((await services.Browse.ChangesAsync(prefix, after, options)).TryGet(out var page, out var error))
            {
                await stream.SendAsync(Type, json => BrowseJson.Write(json, page));
                (isBusy, after) = (!isFirst && page.At.Value - after > RecentChanges.ChangesMax, page.At.Value);
            }
            else
            {
                await stream.SendErrorAsync(Type, error);
                if (!error.Retryable)
                {
                    return;
                }
            }

            await Task.Delay(isBusy ? BusyInterval : Interval, time, cancellationToken);
        }
    }
}
