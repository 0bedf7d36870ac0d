using Quorate.Node;

namespace Quorate.Server.Transport.Http2;

/// <summary>
/// The open streams of a connection, and all that leaves on it. Any thread; no handler runs under its lock. What is
/// sent within one <see cref="Burst"/> leaves in one write, and long bodies take turns, a frame each.
/// </summary>
internal sealed partial class Http2Sender : IThreadPoolWorkItem
{
    // Bodies fill the socket's buffer up to here, so that a short answer does not wait long behind them.
    private const int BufferedBytesMax = 128 << 10;

    // From here on the writer of a stream waits.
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

    /// <summary>Our settings leave in front of whatever is sent first.</summary>
    public Http2Sender(Stream socket, int streamsMax, SendBacklog unsent, WorkQueue work, Http2Handlers handlers)
    {
        (_socket, _streamsMax, _unsent, _work, _handlers) = (socket, streamsMax, unsent, work, handlers);
        _frames.WriteSettings(
            (Setting.MaxConcurrentStreams, streamsMax), (Setting.InitialWindowSize, RequestPipe.NarrowBytes),
            (Setting.MaxHeaderListSize, HeaderDecoder.ListBytesMax));
    }

    /// <summary>Completes when it is closed, and its last bytes are written or cannot be.</summary>
    public Task Flushed => _flushed.Task;

    /// <summary>Sends a part of an answer. The task completes when there is room for more, and never fails.</summary>
    /// <param name="stream">Where. One that is closed takes everything.</param>
    /// <param name="headers">Their block for the first part, else null.</param>
    /// <param name="body">Empty afterwards.</param>
    /// <param name="trailers">Their block, perhaps empty, for the last part, else null.</param>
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

    /// <summary>A handler returns, with the rest of its answer; see <see cref="SendAsync"/>.</summary>
    public void Finish(Http2Stream stream, byte[]? headers, ByteChain body, byte[] trailers)
    {
        lock (_gate)
        {
            stream.Response.Dispose();
            Send(stream, headers, body, trailers);
            stream.IsHandled = false;
            ForgetIfOver(stream);
        }
    }

    /// <summary>Sends a frame that is about the connection.</summary>
    public void Say(FrameType type, FrameFlags flags, ReadOnlySpan<byte> payload)
    {
        lock (_gate)
        {
            _frames.Write(type, flags, 0, payload);
            Flush();
        }
    }

    /// <summary>Lets the client send so many more bytes: on a stream, or with null on the connection.</summary>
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

    /// <summary>The client takes so many more bytes: on a stream, or with 0 on the connection.</summary>
    /// <exception cref="Http2Exception">That is more than a window holds.</exception>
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

    /// <summary>The client has changed its settings.</summary>
    /// <param name="streamWindow">The window of a new stream, if it has named one.</param>
    /// <param name="limitsTable">Whether it has named a size for our table of headers.</param>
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

        // gRPC wants a refusal as one block that ends its stream.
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
            CloseAnswered(stream);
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

    private bool HasRoom => _window > 0 && _frames.Buffer.Length < BufferedBytesMax;

    // Writes what it may. Then the stream ends, or waits: for its writer, its own window, or its next turn.
    private void Advance(Http2Stream stream, bool hasTurn)
    {
        while (hasTurn && HasRoom && Sendable(stream) is var sendable and > 0)
        {
            var length = (int)Math.Min(sendable, Math.Min(_window, Frame.PayloadBytesMax));
            _frames.WriteData(stream.Id, stream.Unsent, length);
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

        CloseAnswered(stream);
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

    // One write; the next one waits for its turn in the pool, since this thread may be that of all sockets.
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
        catch (Exception fault) when (fault is IOException or ObjectDisposedException)
        {
            Close(Http2Error.None, "");
            _flushed.TrySetResult();
        }
    }

    private Memory<byte> TakeNext()
    {
        lock (_gate)
        {
            while (HasRoom && _waiting.First is { Value: var stream })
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
            _isWriting = _frames.Buffer.Length > 0 || (HasRoom && _waiting.Count > 0);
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
