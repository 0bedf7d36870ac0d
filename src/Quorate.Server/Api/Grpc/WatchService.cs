using Grpc.Core;
using Quorate.Node;
using Quorate.Protocol;
using Quorate.Server.Api.Grpc.Marshalling;
using Quorate.Server.Services;
using Quorate.Server.Transport.Http2;

namespace Quorate.Server.Api.Grpc;

/// <summary>etcd's Watch service. One stream carries any number of watchers.</summary>
internal sealed class WatchService(ServiceLayer services, GrpcCalls calls, TimeProvider time, ClientLimits limits)
    : Watch.WatchBase
{
    // The progress interval gets a random jitter of up to a tenth, so that clients that connect together are not
    // notified together.
    private const int JitterPart = 10;

    private const StreamNeeds Needs = StreamNeeds.Changes | StreamNeeds.Leader;

    // How long to wait before failing a watch whose next value cannot be read. Some clients reconnect at once, and
    // would hit the same value again in a tight loop.
    private static readonly TimeSpan UnreadableDelay = TimeSpan.FromMilliseconds(500);

    private readonly CryptoRandom _random = new();

    /// <inheritdoc/>
    public override Task Watch(
        IAsyncStreamReader<WatchRequest> requestStream, IServerStreamWriter<WatchResponse> responseStream,
        ServerCallContext context) =>
        ServeAsync(requestStream, responseStream, static response => response.ToMessage(), context);

    /// <summary>
    /// Serves one watch stream. <c>T</c> is the response type: a message object or its encoded bytes.
    /// </summary>
    public Task ServeAsync<T>(
        IAsyncStreamReader<WatchRequest> requestStream, IServerStreamWriter<T> responseStream,
        Func<EncodedEvents, T> toMessage, ServerCallContext context) => calls.StreamAsync(context, Needs, async ends =>
    {
        var options = calls.OptionsOf(context) with { CallerGone = ends };
        if (!(await services.Watches.OpenAsync(options)).TryGet(out var opened, out var unavailable))
        {
            throw calls.StreamError(context, unavailable);
        }

        using var session = opened;
        using var over = CancellationTokenSource.CreateLinkedTokenSource(ends);
        var stream = new WatchStream(
            session, calls, limits.RequestBytes, GrpcCalls.UnsentOf(context), GrpcCalls.MemoryOf(context))
        {
            OnDenied = RpcAudit.ForWatchers(services, context),
        };
        var interval = NextInterval();
        await using var notes = time.CreateTimer(
            static state => ((WatchStream)state!).AskForNotes(), stream, interval, interval);
        var cancelling = context.RequestHeaders.GetValue("quorate-watch") == "until-snapshot"
            ? stream.CancelAtSnapshotsAsync(over.Token)
            : Task.CompletedTask;
        if (context is not OwnContext && context.GetHttpContext().Request.BodyReader is RequestPipe body)
        {
            body.EndsWithStream = true;
        }

        var reading = ReadAsync(requestStream, stream, context, over.Token);
        try
        {
            await stream.WriteAllAsync(responseStream, toMessage, over.Token);

            // A network client that has left needs no status. This is how most streams end, and exceptions are slow.
            if (context is OwnContext || !context.CancellationToken.IsCancellationRequested)
            {
                ends.ThrowIfCancellationRequested();
            }

            context.Status = Status.DefaultCancelled;
        }
        catch (RpcException) when (stream.IsUnreadable)
        {
            await Task.Delay(UnreadableDelay, time, ends);
            throw;
        }
        finally
        {
            await over.CancelAsync();
            await Task.WhenAll(reading, cancelling).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // End the stream only after the request reader has stopped, because the reader may still add a watcher.
            stream.End();
        }
    });

    // A client that has closed its request stream still receives events.
    private async Task ReadAsync(
        IAsyncStreamReader<WatchRequest> requests, WatchStream stream, ServerCallContext context,
        CancellationToken cancellationToken)
    {
        try
        {
            while (await requests.MoveNext(cancellationToken))
            {
                await stream.HasSpaceAsync(cancellationToken);
                if (await stream.AuthorizeAsync(requests.Current, cancellationToken) is { } denial)
                {
                    RpcAudit.ForWatchers(services, context)(requests.Current, GrpcErrors.Of(denial).Status);
                    continue;
                }

                await stream.TurnAsync(requests.Current, cancellationToken);
                stream.Take(requests.Current);
            }
        }
        catch (Exception error) when (InvariantFaults.Find(error) is not null)
        {
            // The stream reports its error only after the queued responses, and not at all if the client has left.
            services.Supervisor.Report("watch", error);
            stream.Fail(error);
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            // Fail the stream, so that the client does not wait forever for a response to a request that could not be
            // read.
            stream.Fail(error);
        }
    }

    private TimeSpan NextInterval()
    {
        var interval = limits.WatchProgressInterval;
        var share = _random.Next() / (double)ulong.MaxValue;
        return interval + (interval / JitterPart * share);
    }
}
