namespace Quorate.Server.Transport.Http2;

/// <summary>
/// The request body of a streaming fast-path call. Unlike with a <see cref="RequestPipe"/>, a waiting reader resumes on
/// the thread that received the bytes, so the reader must not do slow work.
/// </summary>
internal sealed class InlineBody(Http2Sender sender, Http2Stream stream)
{
    private readonly Lock _gate = new();
    private readonly List<byte> _unread = [];
    private TaskCompletionSource? _reader;
    private Exception? _error;
    private bool _hasEnded;

    // These fields are byte offsets from the start of the request body.
    private long _released;
    private long _read;
    private long _allowed = RequestPipe.NarrowBytes;

    /// <summary>Appends received body bytes.</summary>
    public void Write(ReadOnlySpan<byte> bytes, bool isEnd)
    {
        if (stream.Received > Volatile.Read(ref _allowed))
        {
            sender.Reset(stream, Http2Error.FlowControl);
            return;
        }

        Append(bytes, isEnd, error: null);
    }

    /// <summary>Ends the body. If there is an error, the reader gets it instead of the end of the stream.</summary>
    public void End(Exception? error = null) => Append([], isEnd: true, error);

    /// <summary>All bytes that have arrived since the last call; empty at the end.</summary>
    public async ValueTask<byte[]> ReadAsync(CancellationToken cancellationToken)
    {
        Release();
        while (true)
        {
            Task arrived;
            lock (_gate)
            {
                if (_unread.Count > 0 || _hasEnded)
                {
                    byte[] bytes = _error is null ? [.. _unread] : throw _error;
                    _unread.Clear();
                    _unread.Capacity = Math.Min(_unread.Capacity, MemoryReservation.FreeBytes);
                    _read += bytes.Length;
                    return bytes;
                }

                arrived = (_reader = new TaskCompletionSource()).Task;
            }

            await arrived.WaitAsync(cancellationToken);
        }
    }

    private void Append(ReadOnlySpan<byte> bytes, bool isEnd, Exception? error)
    {
        TaskCompletionSource? reader;
        lock (_gate)
        {
            if (_hasEnded)
            {
                return;
            }

            _unread.AddRange(bytes);
            (reader, _reader, _hasEnded, _error) = (_reader, null, isEnd, error);
        }

        reader?.SetResult();
    }

    // Releases the memory and the flow-control window of the bytes that were read last.
    private void Release()
    {
        if (_read > _released)
        {
            sender.TryHold(stream, _released - _read);
            _released = _read;
        }

        if (_allowed - _read <= RequestPipe.NarrowBytes / 2)
        {
            var upTo = _read + RequestPipe.NarrowBytes;
            sender.Grant(stream, (int)(upTo - Interlocked.Exchange(ref _allowed, upTo)));
        }
    }
}
