using System.Diagnostics;

namespace Quorate.Load;

/// <summary>
/// One connection to a node. It pipelines up to <c>depth</c> requests. A single loop both sends and receives, so only
/// the work source and the result counters (<c>Tally</c>) are shared with other threads.
/// </summary>
internal sealed class Connection(int number, LoadOptions options, Dialer dialer, Work work, int depth)
{
    private Stream? _opened;
    private IWire? _wire;
    private byte[] _received = new byte[16 * 1024];
    private int _filled;
    private Chance _chance = new(options.Seed * 1_000_003 + (ulong)number);
    private int _endpoint = number;

    public Tally Tally { get; } = new();

    private string Endpoint => options.Endpoints[_endpoint % options.Endpoints.Count];

    /// <summary>
    /// Connects before the measurement starts. A failure is ignored here, because <c>RunAsync</c> connects again and
    /// counts its own connection errors.
    /// </summary>
    public async Task OpenAsync(CancellationToken cancellationToken)
    {
        try
        {
            _opened = await dialer.ConnectAsync(Endpoint, cancellationToken);
        }
        catch (Exception e) when (Dialer.IsConnectionError(e) || e is OperationCanceledException)
        {
            _opened = null;
        }
    }

    /// <summary>Runs until no work is left, and reconnects as needed.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (_opened is not null || (!work.IsOver && !cancellationToken.IsCancellationRequested))
        {
            try
            {
                await WorkAtAsync(Endpoint, cancellationToken);
            }
            catch (Exception e) when (Dialer.IsConnectionError(e) || e is OperationCanceledException)
            {
                Tally.OutcomeUnknown("connection lost", _wire?.InFlight ?? 0);
                _wire = null;
                _endpoint++;
                await PauseAsync(cancellationToken);
            }
        }
    }

    private async Task WorkAtAsync(string endpoint, CancellationToken cancellationToken)
    {
        await using var stream = _opened ?? await ConnectAsync(endpoint, cancellationToken);
        _opened = null;
        var value = NewValue();
        _wire = options.IsGrpc ? new GrpcWire(endpoint, options, value) : new HttpWire(endpoint, options, value);
        _filled = 0;
        while (Refill(_wire))
        {
            // One write for the whole batch, which TLS encrypts as one record per 16 KiB.
            if (_wire.Written.Length > 0)
            {
                await stream.WriteAsync(_wire.Written, cancellationToken);
            }

            _wire.Clear();
            var errors = await ReceiveAsync(stream, _wire, cancellationToken);
            if (errors > 0 && options.BacksOff)
            {
                await PauseAsync(cancellationToken);
            }
        }
    }

    private async Task<Stream> ConnectAsync(string endpoint, CancellationToken cancellationToken)
    {
        try
        {
            return await dialer.ConnectAsync(endpoint, cancellationToken);
        }
        catch (Exception e) when (Dialer.IsConnectionError(e))
        {
            Tally.CertainlyRefused("no connection");
            throw;
        }
    }

    private byte[] NewValue()
    {
        var value = new byte[options.ValueBytes];
        for (var at = 0; at < value.Length; at++)
        {
            value[at] = (byte)('a' + _chance.Below(26));
        }

        return value;
    }

    // Queues requests up to the pipeline depth. Returns false if none is in flight and none is left to send.
    private bool Refill(IWire wire)
    {
        var now = Stopwatch.GetTimestamp();
        while (wire.InFlight < depth && wire.HasRoom && work.TryTake(ref _chance, out var operation))
        {
            wire.Write(operation, now);
        }

        return wire.InFlight > 0;
    }

    // Receives until a response arrives or there is data to send. Returns the number of error responses.
    private async Task<int> ReceiveAsync(Stream stream, IWire wire, CancellationToken cancellationToken)
    {
        while (true)
        {
            if (_filled == _received.Length)
            {
                Array.Resize(ref _received, 2 * _received.Length);
            }

            var count = await stream.ReadAsync(_received.AsMemory(_filled), cancellationToken);
            if (count == 0)
            {
                throw new EndOfStreamException();
            }

            _filled += count;
            var (answers, errors) = TakeAnswers(wire);
            if (answers > 0 || wire.Written.Length > 0)
            {
                return errors;
            }
        }
    }

    private (int Answers, int Errors) TakeAnswers(IWire wire)
    {
        var (answers, errors, at) = (0, 0, 0);
        var now = Stopwatch.GetTimestamp();
        while (wire.TryRead(_received.AsSpan(at, _filled - at), out var consumed, out var answer))
        {
            at += consumed;
            if (answer.Kind != AnswerKind.None)
            {
                answers++;
                work.OnAnswer(answer);
                errors += Tally.Take(answer, now) ? 0 : 1;
            }
        }

        _received.AsSpan(at, _filled - at).CopyTo(_received);
        _filled -= at;
        return (answers, errors);
    }

    // Backs off, so that a node which rejects requests is not retried in a tight loop.
    private static async Task PauseAsync(CancellationToken cancellationToken) =>
        await Task.Delay(TimeSpan.FromMilliseconds(20), cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
