namespace Quorate.Load;

/// <summary>A connection with one stream of watchers on all keys. It only counts their events.</summary>
internal sealed class Listener(int number, LoadOptions options, Dialer dialer)
{
    private readonly TaskCompletionSource _listens = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Tally Tally { get; } = new();

    /// <summary>Completes when all watchers are created, or the connection is lost.</summary>
    public Task Listens => _listens.Task;

    /// <summary>Receives until it is canceled or the connection is lost.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var endpoint = options.Endpoints[number % options.Endpoints.Count];
        try
        {
            await using var stream = await dialer.ConnectAsync(endpoint, cancellationToken);
            await ListenAsync(stream, new GrpcWire(endpoint, options, []), cancellationToken);
        }
        catch (OperationCanceledException)
        {
            // The run is over.
        }
        catch (Exception e) when (Dialer.IsConnectionError(e))
        {
            Tally.OutcomeUnknown("watch lost");
        }

        _listens.TrySetResult();
    }

    private async Task ListenAsync(Stream stream, GrpcWire wire, CancellationToken cancellationToken)
    {
        var received = new byte[256 * 1024];
        var filled = 0;
        var watch = wire.Watch(options.WatchersEach);
        while (true)
        {
            if (wire.Written.Length > 0)
            {
                await stream.WriteAsync(wire.Written, cancellationToken);
            }

            wire.Clear();
            var count = await stream.ReadAsync(received.AsMemory(filled), cancellationToken);
            if (count == 0)
            {
                throw new EndOfStreamException();
            }

            filled += count;
            var at = 0;
            while (wire.TryRead(received.AsSpan(at, filled - at), out var consumed, out _))
            {
                at += consumed;
            }

            received.AsSpan(at, filled - at).CopyTo(received);
            filled -= at;
            Tally.Told = watch.Events;
            if (watch.Messages >= options.WatchersEach)
            {
                _listens.TrySetResult();
            }
        }
    }
}
