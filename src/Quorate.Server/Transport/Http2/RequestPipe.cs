using System.Buffers;
using System.IO.Pipelines;

namespace Quorate.Server.Transport.Http2;

/// <summary>
/// Streams a request body to its handler. A small HTTP/2 flow-control window keeps the client only slightly ahead of
/// the handler. The window is widened for larger messages, but only for a limited number of streams at a time.
/// </summary>
internal sealed class RequestPipe(Http2Client client, Http2Stream stream) : PipeReader
{
    /// <summary>The default HTTP/2 flow-control window of a stream.</summary>
    public const int NarrowBytes = 128 << 10;

    /// <summary>
    /// The HTTP/2 flow-control window for a large message. A request of the default maximum size fits in it.
    /// </summary>
    public const int WideBytes = 2 << 20;

    // Flow control provides the backpressure, so the socket's reader never waits for this pipe.
    private static readonly PipeOptions NeverFull = new(pauseWriterThreshold: 0, useSynchronizationContext: false);

    // How long to wait for one of the slots that limit concurrent large messages. The streams that hold them may be
    // stalled, so after this time the stream continues without a slot, subject only to the connection's memory limit.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly Lock _writing = new();
    private readonly Pipe _pipe = new(NeverFull);
    private ReadOnlySequence<byte> _shown;
    private bool _hasEnded;
    private bool _hasPlace;

    // These fields are byte offsets from the start of the request body.
    private long _released;
    private long _consumed;
    private long _examined;
    private long _allowed = NarrowBytes;

    // The length of the whole body; 0 if it is unknown, and null before the first bytes.
    private long? _announced;

    /// <summary>
    /// Whether a read reports the end of the body once the stream is closed, instead of throwing. Only for a handler
    /// to which a complete body means nothing.
    /// </summary>
    public bool EndsWithStream { get; set; }

    /// <summary>Appends received body bytes.</summary>
    public void Write(ReadOnlySpan<byte> bytes, bool isEnd)
    {
        if (stream.Received > Volatile.Read(ref _allowed))
        {
            client.Sender.Reset(stream, Http2Error.FlowControl);
        }

        lock (_writing)
        {
            if (_hasEnded || stream.IsClosed)
            {
                return;
            }

            _announced ??= stream.Direct is { IsStreaming: false } call ? call.AnnouncedLength(bytes) : 0;
            _pipe.Writer.Write(bytes);
            _hasEnded = isEnd;
            if (isEnd)
            {
                _pipe.Writer.Complete();
            }
            else
            {
                _ = _pipe.Writer.FlushAsync().AsTask();
            }
        }
    }

    /// <summary>Makes the handler's next read throw, unless the request body has already ended.</summary>
    public void Abort()
    {
        if (!Volatile.Read(ref _hasEnded))
        {
            End(EndsWithStream ? null : new IOException("The request stream was closed before the body was complete."));
        }
    }

    /// <summary>Ends the body with an error that the handler's next read throws.</summary>
    public void Fail(Exception error) => End(error);

    /// <inheritdoc/>
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        if (_examined == _allowed && !stream.IsRequestWhole)
        {
            await WaitForTurnAsync(cancellationToken);
            Allow(_examined + WideBytes);
        }

        var result = EndsWithStream
            ? await ReadUntilClosedAsync(cancellationToken)
            : await _pipe.Reader.ReadAsync(cancellationToken);
        _shown = result.Buffer;
        return result;
    }

    /// <inheritdoc/>
    public override bool TryRead(out ReadResult result)
    {
        var isThere = _pipe.Reader.TryRead(out result);
        _shown = result.Buffer;
        return isThere;
    }

    /// <inheritdoc/>
    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    /// <inheritdoc/>
    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        var used = _shown.Slice(0, consumed).Length;
        _examined = _consumed + _shown.Slice(0, examined).Length;
        _pipe.Reader.AdvanceTo(consumed, examined);
        if (used == 0)
        {
            return;
        }

        // Release only the previous message's memory. The handler still uses the message that it has just read, so that
        // one counts toward the connection's memory limit until the next read.
        client.Sender.TryHold(stream, _released - _consumed);
        (_released, _consumed) = (_consumed, _consumed + used);
        LeavePlace();
        if (_allowed - _consumed <= NarrowBytes / 2)
        {
            Allow(_consumed + NarrowBytes);
        }
    }

    /// <inheritdoc/>
    public override void CancelPendingRead() => _pipe.Reader.CancelPendingRead();

    /// <inheritdoc/>
    public override void Complete(Exception? exception = null) => _pipe.Reader.Complete();

    /// <summary>Cleans up after the handler has returned.</summary>
    public void Finish()
    {
        Abort();
        LeavePlace();
    }

    private void End(Exception? error)
    {
        lock (_writing)
        {
            if (!_hasEnded)
            {
                _hasEnded = true;
                _pipe.Writer.Complete(error);
            }
        }
    }

    private async ValueTask<ReadResult> ReadUntilClosedAsync(CancellationToken cancellationToken)
    {
        using var waking = cancellationToken.UnsafeRegister(
            static pipe => ((RequestPipe)pipe!).CancelPendingRead(), this);
        var result = await _pipe.Reader.ReadAsync(CancellationToken.None);
        if (stream.IsClosed)
        {
            // Unread bytes are dropped, because the handler would take an interrupted message for an invalid one.
            return new ReadResult(result.Buffer.Slice(result.Buffer.End), isCanceled: false, isCompleted: true);
        }

        cancellationToken.ThrowIfCancellationRequested();
        return result;
    }

    private async Task WaitForTurnAsync(CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, stream.Aborted);
        if (!_hasPlace)
        {
            _hasPlace = await client.LargeMessages.WaitAsync(Patience, either.Token);
        }

        // Reserving a whole window for each of a few messages would leave a small budget nothing for the next request.
        var rest = (stream.Head.ContentLength ?? _announced ?? 0) - _examined;
        await client.Sender.ExpectAsync(stream, rest is > 0 and < WideBytes ? (int)rest : WideBytes, either.Token);
    }

    private void LeavePlace()
    {
        if (Interlocked.Exchange(ref _hasPlace, false))
        {
            client.LargeMessages.Release();
        }
    }

    private void Allow(long upTo) =>
        client.Sender.Grant(stream, (int)(upTo - Interlocked.Exchange(ref _allowed, upTo)));
}
