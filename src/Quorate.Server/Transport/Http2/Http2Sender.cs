using Quorate.Node;

namespace Quorate.Server.Transport.Http2;

/// <summary>
/// Tracks a connection's open streams and writes all its output. Frames produced while handling one socket read or
/// finished fsync (a <see cref="Burst"/>) are sent in a single write. Long response bodies are interleaved frame by
/// frame. Thread-safe; request handlers never run under this object's lock.
/// </summary>
internal sealed partial class Http2Sender : IThreadPoolWorkItem
{
    // Response bodies may fill the connection's send buffer only up to this size, so that a short response does not
    // wait long behind large ones.
    private const int BufferedBytesMax = 128 << 10;

    // A stream's writer waits while it has more unsent bytes than this.
    private const int UnsentBytesMax = 32 << 10;

    private readonly Lock _gate = new();
    private readonly FrameWriter _frames = new();
    private readonly LinkedList<Http2Stream> _waiting = [];
    private readonly TaskCompletionSource _flushed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Stream _socket;
    private readonly SendBacklog _unsent;
    private readonly WorkQueue _work;
    private readonly Http2Handlers _handlers;
    private long _window = Frame.FirstWindow;
    private int _streamWindow = Frame.FirstWindow;
    private bool _isWriting;

    /// <summary>Queues the server's SETTINGS frame, which is sent with the first write.</summary>
    public Http2Sender(Stream socket, int streamsMax, SendBacklog unsent, WorkQueue work, Http2Handlers handlers)
    {
        (_socket, _streamsMax, _unsent, _work, _handlers) = (socket, streamsMax, unsent, work, handlers);
        _frames.WriteSettings(
            (Setting.MaxConcurrentStreams, streamsMax), (Setting.InitialWindowSize, RequestPipe.NarrowBytes),
            (Setting.MaxHeaderListSize, HeaderDecoder.ListBytesMax));
    }

    /// <summary>Completes when the connection is closed and its last write has succeeded or failed.</summary>
    public Task Flushed => _flushed.Task;

    /// <summary>Sends part of a response. The task completes when more can be sent, and never fails.</summary>
    /// <param name="stream">The stream. If it is closed, the data is discarded.</param>
    /// <param name="headers">The header block for the first part; otherwise null.</param>
    /// <param name="body">The data to send, which this call consumes.</param>
    /// <param name="trailers">The trailer block, which may be empty, for the last part; otherwise null.</param>
    public Task SendAsync(Http2Stream stream, byte[]? headers, ByteChain body, byte[]? trailers)
    {
        lock (_gate)
        {
            stream.Response.OnSent();
            Send(stream, headers, body, trailers);
            return stream.Unsent.Length <= UnsentAllowance || stream.Trailers is not null
                ? Task.CompletedTask
                : (stream.Flushing ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    /// <summary>Sends the rest of a response when its handler returns; see <see cref="SendAsync"/>.</summary>
    public void Finish(Http2Stream stream, byte[]? headers, ByteChain body, byte[] trailers)
    {
        lock (_gate)
        {
            stream.Response.Dispose();
            Send(stream, headers, body, trailers);
            OnHandled(stream);
        }
    }

    /// <summary>
    /// Like <see cref="Finish"/>, for a whole response. Its body is copied, and queued only if it must wait.
    /// </summary>
    public void FinishWhole(Http2Stream stream, byte[] headers, ReadOnlySpan<byte> body, byte[] trailers)
    {
        lock (_gate)
        {
            stream.Response.Dispose();
            if (!stream.IsClosed && _waiting.Count == 0 && body.Length <= FrameBytesFor(stream))
            {
                _frames.WriteHeaders(stream.Id, headers, endsStream: false);
                _frames.Write(FrameType.Data, FrameFlags.None, stream.Id, body);
                _window -= body.Length;
                End(stream, trailers);
                Flush();
            }
            else
            {
                var queued = new ByteChain();
                queued.Append(body);
                Send(stream, headers, queued, trailers);
            }

            OnHandled(stream);
        }
    }

    /// <summary>Sends a connection-level frame.</summary>
    public void SendControl(FrameType type, FrameFlags flags, ReadOnlySpan<byte> payload)
    {
        lock (_gate)
        {
            _frames.Write(type, flags, 0, payload);
            Flush();
        }
    }

    /// <summary>Sends WINDOW_UPDATE for a stream, or for the connection if the stream is null.</summary>
    public void Grant(Http2Stream? stream, int bytes)
    {
        lock (_gate)
        {
            if (stream is null or { IsClosed: false, IsRequestWhole: false })
            {
                _frames.Write(FrameType.WindowUpdate, stream?.Id ?? 0, bytes);
                Flush();
            }
        }
    }

    /// <summary>Handles WINDOW_UPDATE for a stream, or for the connection if the id is 0.</summary>
    /// <exception cref="Http2Exception">The window overflows.</exception>
    public void OnWindowUpdate(int id, int bytes)
    {
        lock (_gate)
        {
            if (id == 0)
            {
                _window += bytes;
                Http2Exception.ThrowUnless(
                    _window <= int.MaxValue, Http2Error.FlowControl, "flow-control window overflow");
            }
            else if (_open.TryGetValue(id, out var stream))
            {
                stream.Credit += bytes;
                Widen(stream);
            }

            Flush();
        }
    }

    /// <summary>Applies and acknowledges the client's SETTINGS.</summary>
    /// <param name="streamWindow">The initial stream window, if the client has set it.</param>
    /// <param name="limitsTable">Whether the client has set the HPACK table size.</param>
    public void OnSettings(int? streamWindow, bool limitsTable)
    {
        lock (_gate)
        {
            _frames.Write(FrameType.Settings, FrameFlags.Acknowledged, 0, []);
            _frames.IsTableSizeDue |= limitsTable;
            var isWider = streamWindow > _streamWindow;
            _streamWindow = streamWindow ?? _streamWindow;
            if (isWider)
            {
                ForAllOpen(Widen);
            }

            Flush();
        }
    }

    /// <inheritdoc/>
    void IThreadPoolWorkItem.Execute() => _ = WriteAsync();

    private void Send(Http2Stream stream, byte[]? headers, ByteChain body, byte[]? trailers)
    {
        if (_unsent.AreFarTooMany && stream.Unsent.Length + body.Length >= SendBacklog.LargeBytes)
        {
            Drop(stream);
        }

        if (stream.IsClosed || stream.Trailers is not null)
        {
            body.Clear();
            return;
        }

        // gRPC's Trailers-Only response must be a single header block that ends the stream.
        var isAll = headers is not null && body.Length == 0 && trailers is [];
        if (headers is not null)
        {
            _frames.WriteHeaders(stream.Id, headers, endsStream: isAll);
            stream.HasResponded = true;
        }

        stream.Unsent.Append(body);
        stream.Trailers = trailers;
        if (isAll)
        {
            CloseFinished(stream);
        }
        else
        {
            Advance(stream, hasTurn: _waiting.Count == 0);
        }

        Flush();
    }

    private void Widen(Http2Stream stream)
    {
        if (_streamWindow + stream.Credit > int.MaxValue)
        {
            Reset(stream, Http2Error.FlowControl);
        }
        else if (!stream.IsClosed)
        {
            Advance(stream, hasTurn: false);
        }
    }

    private int UnsentAllowance => Account.Budget.IsTight ? 0 : UnsentBytesMax;

    private bool HasSpace => _window > 0 && _frames.Buffer.Length < BufferedBytes;

    // The most that the stream's next DATA frame may carry. It is zero or negative if the stream must wait.
    private long FrameBytesFor(Http2Stream stream) => BufferedBytes is var limit && _frames.Buffer.Length < limit
        ? Math.Min(Math.Min(_window, _streamWindow + stream.Credit), Math.Min(limit, Frame.PayloadBytesMax))
        : 0;

    // Writes as much of a stream's response as flow control allows. Streams send round-robin, and `hasTurn` is true if
    // this one may send now. An unfinished stream then waits for more data, a window update or its next turn.
    private void Advance(Http2Stream stream, bool hasTurn)
    {
        while (hasTurn && Math.Min(stream.Unsent.Length, FrameBytesFor(stream)) is var length and > 0)
        {
            _frames.WriteData(stream.Id, stream.Unsent, (int)length);
            _window -= length;
            stream.Credit -= length;
            hasTurn = _waiting.Count == 0;
        }

        Recount(stream);
        if (stream.Flushing is { } writer && stream.Unsent.Length <= UnsentAllowance / 2)
        {
            stream.Flushing = null;
            writer.SetResult();
        }

        if (stream is { Unsent.Length: 0, Trailers: { } trailers })
        {
            End(stream, trailers);
        }
        else if (Sendable(stream) > 0 && stream.Place?.List is null)
        {
            _waiting.AddLast(stream.Place ??= new(stream));
        }
    }

    private long Sendable(Http2Stream stream) => Math.Min(stream.Unsent.Length, _streamWindow + stream.Credit);

    private void End(Http2Stream stream, byte[] trailers)
    {
        if (trailers.Length > 0)
        {
            _frames.WriteHeaders(stream.Id, trailers, endsStream: true);
        }
        else
        {
            _frames.Write(FrameType.Data, FrameFlags.EndStream, stream.Id, []);
        }

        CloseFinished(stream);
    }

    private void Recount(Http2Stream stream)
    {
        var (before, now) = (stream.Counted, (Bytes: stream.Unsent.Length, IsWhole: stream.Trailers is not null));
        if (before.Bytes + now.Bytes > 0)
        {
            stream.Counted = now;
            _unsent.Recount(before, now);
        }
    }

    private void Flush()
    {
        if (_frames.HasOverflowed)
        {
            Close(Http2Error.EnhanceYourCalm, "too many unread responses on this connection");
        }

        ChargeBuffer();
        if (_isWithheld && _isClosed)
        {
            _flushed.TrySetResult();
        }
        else if (!_isWriting && !_isWithheld)
        {
            _isWriting = true;
            Burst.Defer(this);
        }
    }

    // Writes to the socket once, and leaves any further output to the thread pool. Looping here could tie up a socket
    // I/O thread.
    private async Task WriteAsync()
    {
        try
        {
            var bytes = TakeNext();
            if (!bytes.IsEmpty)
            {
                await _socket.WriteAsync(bytes);
            }

            OnWritten(bytes.Length);
        }
        catch (Exception fault)
        {
            if (fault is not (IOException or ObjectDisposedException))
            {
                _handlers.Logger.ConnectionFailed(fault);
            }

            Close(Http2Error.None, "");
            _flushed.TrySetResult();
        }
    }

    private Memory<byte> TakeNext()
    {
        lock (_gate)
        {
            while (HasSpace && _waiting.First is { Value: var stream })
            {
                _waiting.RemoveFirst();
                Advance(stream, hasTurn: true);
            }

            ChargeBuffer();
            return _frames.Buffer.Next();
        }
    }

    private void OnWritten(int bytes)
    {
        lock (_gate)
        {
            _frames.Buffer.Sent(bytes);
            _isWriting = _frames.Buffer.Length > 0 || (HasSpace && _waiting.Count > 0);
            if (_isWriting)
            {
                ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
            }
            else if (_isClosed || (_isDraining && _streams == 0))
            {
                Close(Http2Error.None, "");
                _flushed.TrySetResult();
            }
        }
    }
}
