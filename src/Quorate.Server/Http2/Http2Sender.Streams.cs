using Quorate.Server.Service;

namespace Quorate.Server.Http2;

/// <content>
/// The lives of streams and of the connection. A stream counts until it is closed and its handler has returned, so
/// resetting streams makes no room for more work (CVE-2023-44487).
/// </content>
internal sealed partial class Http2Sender
{
    /// <summary>What the unfinished requests of a connection may hold together.</summary>
    public const long HeldBytesMax = 256 << 20;

    // For handlers that have not heard yet that their callers are gone.
    private const int LateHandlersMin = 100;

    private readonly Dictionary<int, Http2Stream> _open = [];
    private readonly CancellationTokenSource _closed = new();
    private readonly TaskCompletionSource _over = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly int _streamsMax;
    private int _streams;
    private int _lastTaken;
    private int _lastRefused;
    private long _held;
    private bool _isDraining;
    private bool _isClosed;

    /// <summary>Cancelled when nothing more is to be read.</summary>
    public CancellationToken Closed => _closed.Token;

    /// <summary>Completes when it is closed and all handlers have returned.</summary>
    public Task Over => _over.Task;

    /// <summary>Whether no request is under way.</summary>
    public bool IsIdle => Volatile.Read(ref _streams) == 0;

    /// <summary>Takes a new stream, or tells the client that nothing was done for it.</summary>
    public bool TryOpen(Http2Stream stream)
    {
        lock (_gate)
        {
            if (_isDraining || _open.Count >= _streamsMax || IsTooMuch(stream.Head.Size)
                || _streams - _open.Count >= Math.Max(_streamsMax, LateHandlersMin))
            {
                Refuse(stream.Id, Http2Error.RefusedStream);
                return false;
            }

            _open.Add(stream.Id, stream);
            _streams++;
            _lastTaken = stream.Id;
            _held += stream.Held = stream.Head.Size;
            return true;
        }
    }

    /// <summary>A handler is about to take a stream. False when that is closed already.</summary>
    public bool TryHandle(Http2Stream stream)
    {
        lock (_gate)
        {
            return stream.IsHandled |= !stream.IsClosed;
        }
    }

    /// <summary>The stream that more of a request has come for; null when that is to be passed over.</summary>
    /// <exception cref="Http2Exception">The client itself has ended it.</exception>
    public Http2Stream? FindReceiving(int id)
    {
        lock (_gate)
        {
            // RFC 9113, 5.1: what was on its way when we reset a stream is no fault.
            Http2Exception.ThrowUnless(
                _open.TryGetValue(id, out var stream) ? !stream.IsRequestWhole : id <= _lastRefused,
                Http2Error.StreamClosed, "a frame has come for a stream that has ended");
            return stream;
        }
    }

    /// <summary>A request holds so many bytes more, or fewer. One that takes too much is reset.</summary>
    public void Hold(Http2Stream stream, long bytes)
    {
        lock (_gate)
        {
            if (bytes > 0 && IsTooMuch(stream.Held + bytes))
            {
                Reset(stream, Http2Error.EnhanceYourCalm);
            }
            else if (!stream.IsClosed)
            {
                stream.Held += bytes;
                _held += bytes;
            }
        }
    }

    /// <summary>Resets a stream that is not open.</summary>
    public void Refuse(int id, Http2Error error)
    {
        lock (_gate)
        {
            _lastRefused = Math.Max(_lastRefused, id);
            _frames.Write(FrameType.Reset, id, (int)error);
            Flush();
        }
    }

    /// <summary>Ends a stream at once, unless it has ended.</summary>
    public void Reset(Http2Stream stream, Http2Error error)
    {
        lock (_gate)
        {
            if (!stream.IsClosed)
            {
                Abort(stream);
                Refuse(stream.Id, error);
            }
        }
    }

    /// <summary>The client has done so.</summary>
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

    /// <summary>Resets the streams whose answers wait for the client.</summary>
    public void DropUnsent()
    {
        lock (_gate)
        {
            _open.Values.Where(static stream => stream.Unsent.Length > 0).ToList().ForEach(Drop);
        }
    }

    /// <summary>Takes no more streams, and closes when those under way are answered.</summary>
    public void Drain()
    {
        lock (_gate)
        {
            if (!_isDraining)
            {
                _isDraining = true;
                _frames.WriteGoAway(_lastTaken, Http2Error.None, "");
                Flush();
            }
        }
    }

    /// <summary>Ends all streams at once. The client is told of an error, and why.</summary>
    public void Close(Http2Error error, string why)
    {
        lock (_gate)
        {
            if (_isClosed)
            {
                return;
            }

            (_isClosed, _isDraining) = (true, true);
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

    // Small requests, as renewals of leases, pass all the same: they cost less than their streams.
    private bool IsTooMuch(long ofStream) => _held > HeldBytesMax && ofStream >= UnsentAnswers.LargeBytes;

    // The action may close its stream: a dictionary can be taken from while it is walked.
    private void ForAllOpen(Action<Http2Stream> action)
    {
        foreach (var stream in _open.Values)
        {
            action(stream);
        }
    }

    // Clients take this code as they take a broken connection: a write may be done, and a watch is resumed.
    private void Drop(Http2Stream stream) => Reset(stream, Http2Error.Internal);

    // RFC 9113, 8.1: who has the whole answer need not send the rest of its request.
    private void CloseAnswered(Http2Stream stream)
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

    // In turn: thousands of handlers that all end by exceptions would else keep the pool from everybody.
    private void Abort(Http2Stream stream)
    {
        stream.Unsent.Clear();
        Recount(stream);
        stream.Place?.List?.Remove(stream.Place);
        CloseStream(stream);
        if (stream.IsHandled)
        {
            _work.Add(() => stream.Abort(_logger));
        }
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
            _held -= stream.Held;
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
