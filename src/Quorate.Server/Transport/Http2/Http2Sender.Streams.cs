namespace Quorate.Server.Transport.Http2;

/// <summary>What became of a new stream.</summary>
internal enum OpenResult
{
    Opened,
    Rejected,

    /// <summary>The stream waits for memory, and nothing has changed.</summary>
    Postponed,
}

/// <content>
/// The lifecycle of streams and the connection. A stream counts toward the limit until it is closed and its handler has
/// returned, so resetting streams does not allow more work (CVE-2023-44487).
/// </content>
internal sealed partial class Http2Sender
{
    // A handler may keep running after its stream has closed. New streams are rejected while there are too many such
    // handlers. The threshold is this number or the concurrent stream limit, whichever is larger.
    private const int LateHandlersMin = 100;

    private readonly Dictionary<int, Http2Stream> _open = [];
    private readonly CancellationTokenSource _closed = new();
    private readonly TaskCompletionSource _over = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _draining = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly int _streamsMax;
    private int _streams;
    private int _lastTaken;
    private int _lastRejected;
    private bool _hasAnnouncedDrain;
    private bool _isDraining;
    private bool _isClosed;

    /// <summary>Cancelled when the connection closes, to stop reading from it.</summary>
    public CancellationToken Closed => _closed.Token;

    /// <summary>Completes when the connection is closed and all handlers have returned.</summary>
    public Task Over => _over.Task;

    /// <summary>Completes when no more streams are accepted.</summary>
    public Task Draining => _draining.Task;

    private static ReadOnlySpan<byte> DrainPing => "draining"u8;

    /// <summary>Whether no request is under way.</summary>
    public bool IsIdle => Volatile.Read(ref _streams) == 0;

    /// <summary>Accepts a new stream, or rejects it without processing it.</summary>
    /// <param name="stream">The stream.</param>
    /// <param name="rejection">If not null, the connection was not admitted, and the stream gets this error.</param>
    /// <param name="mayWait">Whether to postpone a stream that does not fit in the memory budget.</param>
    public OpenResult Open(Http2Stream stream, Failure? rejection, bool mayWait)
    {
        lock (_gate)
        {
            if (_isDraining || _open.Count >= _streamsMax || IsTooMuch(stream.Head.Size)
                || _streams - _open.Count >= Math.Max(_streamsMax, LateHandlersMin))
            {
                Reject(stream.Id, Http2Error.RefusedStream);
                return OpenResult.Rejected;
            }

            var isAdmitted = (rejection is null && TryChargeCall(stream)) || TryExempt(stream);
            if (!isAdmitted && mayWait)
            {
                return OpenResult.Postponed;
            }

            _lastTaken = stream.Id;
            if (!isAdmitted)
            {
                Reject(stream, rejection ?? Account.Reject());
                return OpenResult.Rejected;
            }

            _open.Add(stream.Id, stream);
            _streams++;
            ExpireAt(stream.Deadline);
            return OpenResult.Opened;
        }
    }

    /// <summary>Marks a stream as having a running handler. Returns false if it is already closed.</summary>
    public bool TryHandle(Http2Stream stream)
    {
        lock (_gate)
        {
            return stream.IsHandled |= !stream.IsClosed;
        }
    }

    /// <summary>Finds the stream for an incoming frame; null if the frame should be ignored.</summary>
    /// <exception cref="Http2Exception">The client has already closed the stream.</exception>
    public Http2Stream? FindReceiving(int id)
    {
        lock (_gate)
        {
            // RFC 9113, 5.1: frames that were in flight when we reset a stream are not an error.
            Http2Exception.ThrowUnless(
                _open.TryGetValue(id, out var stream) ? !stream.IsRequestWhole : id <= _lastRejected,
                Http2Error.StreamClosed, "frame received for a closed stream");
            return stream;
        }
    }

    /// <summary>Rejects a new stream with RST_STREAM, without opening it.</summary>
    public void Reject(int id, Http2Error error)
    {
        lock (_gate)
        {
            _lastRejected = Math.Max(_lastRejected, id);
            _frames.Write(FrameType.Reset, id, (int)error);
            Flush();
        }
    }

    /// <summary>Resets a stream, unless it is already closed.</summary>
    public void Reset(Http2Stream stream, Http2Error error)
    {
        lock (_gate)
        {
            if (!stream.IsClosed)
            {
                Abort(stream);
                Reject(stream.Id, error);
            }
        }
    }

    /// <summary>Handles RST_STREAM from the client.</summary>
    public void OnReset(int id)
    {
        lock (_gate)
        {
            if (_open.TryGetValue(id, out var stream))
            {
                Abort(stream);
            }
        }
    }

    /// <summary>Resets the streams that have unsent response data.</summary>
    public void DropUnsent()
    {
        lock (_gate)
        {
            _open.Values.Where(static stream => stream.Unsent.Length > 0).ToList().ForEach(Drop);
        }
    }

    /// <summary>
    /// Asks the client to open no more streams, and sends a ping. Once the ping is acknowledged, every stream that the
    /// client opened has arrived, so <see cref="Drain"/> loses none of them (RFC 9113, 6.8).
    /// </summary>
    public void AnnounceDrain()
    {
        lock (_gate)
        {
            if (!_isDraining && !_hasAnnouncedDrain)
            {
                _hasAnnouncedDrain = true;
                _frames.WriteGoAway(int.MaxValue, Http2Error.None, "");
                SendControl(FrameType.Ping, FrameFlags.None, DrainPing);
            }
        }
    }

    /// <summary>The client has responded to a ping.</summary>
    public void OnPingAcknowledged(ReadOnlySpan<byte> payload)
    {
        lock (_gate)
        {
            if (_hasAnnouncedDrain && payload.SequenceEqual(DrainPing))
            {
                Drain();
            }
        }
    }

    /// <summary>Stops accepting streams, and closes the connection when the open ones have finished.</summary>
    public void Drain()
    {
        lock (_gate)
        {
            if (!_isDraining)
            {
                _isDraining = true;
                _draining.TrySetResult();
                _frames.WriteGoAway(_lastTaken, Http2Error.None, "");
                Flush();
            }
        }
    }

    /// <summary>Aborts all streams. An error is sent to the client in a GOAWAY frame.</summary>
    public void Close(Http2Error error, string why)
    {
        lock (_gate)
        {
            if (_isClosed)
            {
                return;
            }

            (_isClosed, _isDraining) = (true, true);
            _draining.TrySetResult();
            _expiry?.Dispose();
            _unsent.Close();
            ForAllOpen(Abort);
            if (error != Http2Error.None)
            {
                _frames.WriteGoAway(_lastTaken, error, why);
            }

            EndIfIdle();
            Flush();
            _ = _closed.CancelAsync();
        }
    }

    // Runs an action on each open stream. It may close the stream, since Dictionary allows removal during enumeration.
    private void ForAllOpen(Action<Http2Stream> action)
    {
        foreach (var stream in _open.Values)
        {
            action(stream);
        }
    }

    // Resets with ENHANCE_YOUR_CALM, which gRPC clients report as RESOURCE_EXHAUSTED. REFUSED_STREAM would be wrong
    // here, because it promises that the request was not processed.
    private void Drop(Http2Stream stream) => Reset(stream, Http2Error.EnhanceYourCalm);

    // Sends an error response without opening the stream. Nothing can be queued for an unopened stream, so the body is
    // omitted unless it fits in the current flow-control windows.
    private void Reject(Http2Stream stream, Failure rejection)
    {
        var (headers, body) = _handlers.RejectStream(stream.Head, rejection);
        var hasBody = body.Length > 0 && body.Length <= Math.Min(_window, _streamWindow);
        _frames.WriteHeaders(stream.Id, headers, endsStream: !hasBody);
        if (hasBody)
        {
            _frames.Write(FrameType.Data, FrameFlags.EndStream, stream.Id, body);
            _window -= body.Length;
        }

        if (stream.IsRequestWhole)
        {
            Flush();
        }
        else
        {
            Reject(stream.Id, Http2Error.None);
        }
    }

    // RFC 9113, 8.1: after a complete response, a reset tells the client not to send the rest of its request.
    private void CloseFinished(Http2Stream stream)
    {
        if (stream.IsRequestWhole)
        {
            CloseStream(stream);
        }
        else
        {
            Reset(stream, Http2Error.None);
        }
    }

    // Closes a stream and cancels its handler. A cancelled handler throws, and thousands of them at once could
    // monopolize the thread pool. The cancellation therefore runs on the connection's work queue.
    private void Abort(Http2Stream stream)
    {
        stream.Unsent.Clear();
        Recount(stream);
        stream.Place?.List?.Remove(stream.Place);
        CloseStream(stream);
        if (stream.IsHandled)
        {
            _work.Add(() => stream.Abort(_handlers.Logger));
        }
    }

    private void OnHandled(Http2Stream stream)
    {
        stream.IsHandled = false;
        ForgetIfOver(stream);
    }

    private void CloseStream(Http2Stream stream)
    {
        stream.IsClosed = true;
        _open.Remove(stream.Id);
        ForgetIfOver(stream);
    }

    private void ForgetIfOver(Http2Stream stream)
    {
        if (stream is { IsClosed: true, IsHandled: false })
        {
            ReleaseMemory(stream);
            _streams--;
            EndIfIdle();
        }
    }

    private void EndIfIdle()
    {
        if (_streams == 0 && _isClosed)
        {
            _over.TrySetResult();
        }
        else if (_streams == 0 && _isDraining)
        {
            Flush();
        }
    }
}
