using System.Diagnostics;
using System.Net;
using System.Net.Security;
using Quorate.Node;

namespace Quorate.Server.Transport.Http2;

/// <summary>
/// One HTTP/2 connection; docs/adr/0024-custom-http2.md explains why Kestrel's is not used. Frames are processed inline
/// on the I/O thread, but only for a short time slice, because that thread also serves peers. Longer work continues on
/// the thread pool, taking turns with other clients.
/// </summary>
internal sealed class Http2Connection
{
    /// <summary>As in Kestrel, a connection is closed gracefully after this many seconds without a request.</summary>
    public const int IdleSeconds = 130;

    /// <summary>
    /// Unsent responses are dropped if the client has read none for this many seconds while other requests are waiting
    /// for the memory that they hold.
    /// </summary>
    public const int StuckSeconds = 30;

    // A connection with this many reads within a second keeps its buffers while it waits, until it is silent for a
    // second. Others wait with a zero-byte read, which needs no buffer but one more system call.
    private const int BusyReadsMin = 16;
    private const int InputBytesMax = 64 << 10;

    // The time slice is checked after the first frame of each read, and then after this many: four small requests.
    private const int FramesPerClockRead = 8;

    // This much memory for headers is included in the fixed charge for every connection.
    private const int FreeHeaderBytes = 2 << 10;

    private static readonly TimeSpan LastWords = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ReadPause = TimeSpan.FromMilliseconds(100);

    // How long a client may take to respond to the ping that follows the first GOAWAY.
    private static readonly TimeSpan RoundTripMax = TimeSpan.FromSeconds(1);

    private readonly InputBuffer _input = new(InputBytesMax, firstBytes: 8 << 10);
    private readonly ConnectionBuffers _buffers;
    private readonly SendBacklog _unsent;
    private readonly bool _isRejected;
    private readonly Stream _socket;
    private readonly ClientLimits _limits;
    private readonly Http2Sender _sender;
    private readonly Http2Receiver _receiver;
    private readonly MemoryWait _memoryWait;
    private readonly SocketThreadQueue? _turns;
    private CancellationTokenSource? _busy;
    private int _recentReads;
    private int _chargedBytes;
    private volatile Availability _availability;

    // Only Tick uses these fields.
    private (int Silent, int Idle, int Stuck) _seconds;
    private (int StreamId, long UnsentBytes) _lastSeen;

    public Http2Connection(
        Stream socket, IPEndPoint remote, Http2Handlers handlers, ClientLimits limits, Admission admission,
        VerifiedCertificate? certificate = null, Availability availability = Availability.Serving)
    {
        var work = new WorkQueue();
        (_socket, _limits, _turns, _buffers) = (socket, limits, handlers.Turns, admission.Buffers);
        (_unsent, _isRejected) = (new SendBacklog(admission.Account), admission.Rejection is not null);
        _sender = new Http2Sender(socket, limits.ConcurrentStreams, _unsent, work, handlers)
        {
            IsWithheld = availability != Availability.Serving,
        };
        _availability = availability;
        var client = new Http2Client(remote, _sender, _unsent, work)
        {
            Rejection = admission.Rejection,
            IsTls = socket is SslStream,
            Certificate = certificate,
        };
        _memoryWait = new MemoryWait(() => admission.ExpectsMemory, admission.Time);
        _receiver = new Http2Receiver(client, handlers, _memoryWait);
    }

    /// <summary>The client connection preface.</summary>
    public static ReadOnlySpan<byte> Preface => "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8;

    /// <inheritdoc cref="Http2Sender.Over"/>
    public Task Over => _sender.Over;

    /// <summary>Whether the server has sent its connection preface, which precedes all its other output.</summary>
    public bool HasSentPreface => !_sender.IsWithheld;

    /// <summary>Serves the client until the socket can be closed.</summary>
    /// <param name="prefaceBytesRead">How much of the preface the caller has read and checked.</param>
    public async Task RunAsync(int prefaceBytesRead = 0)
    {
        try
        {
            await ReadPrefaceAsync(prefaceBytesRead);
            _sender.Grant(null, RequestPipe.WideBytes - Frame.FirstWindow);
            await ReceiveAsync();
        }
        catch (Http2Exception broken)
        {
            _sender.Close(broken.Error, broken.Message);
        }
        catch (Exception gone) when (gone is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // The client has disconnected, or the server has closed the connection.
        }
        finally
        {
            _sender.Close(Http2Error.None, "");
        }

        await _sender.Flushed.WaitAsync(LastWords).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>
    /// Shuts down gracefully with two GOAWAY frames (RFC 9113, 6.8). Completes when no more streams are accepted; the
    /// connection closes when those in progress have finished.
    /// </summary>
    public async Task DrainAsync()
    {
        if (_sender.TryCloseSilently())
        {
            return;
        }

        _sender.AnnounceDrain();
        await _sender.Draining.WaitAsync(RoundTripMax).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _sender.Drain();
    }

    /// <summary>
    /// Sends the server preface when the member starts serving clients, and drains the connection when it stops. This
    /// method must not be called concurrently.
    /// </summary>
    public void OnAvailability(Availability next)
    {
        if (next == Availability.Serving)
        {
            _sender.SendPreface();
        }
        else if (_availability == Availability.Serving)
        {
            _ = DrainAsync();
        }

        _availability = next;
    }

    /// <summary>Called once a second to enforce the keepalive, idle and stall timeouts.</summary>
    public void Tick()
    {
        var seen = (StreamId: _receiver.LastStreamId, UnsentBytes: _unsent.Bytes);
        _seconds = (
            Interlocked.Exchange(ref _recentReads, 0) > 0 ? 0 : _seconds.Silent + 1,
            _sender.IsIdle && seen.StreamId == _lastSeen.StreamId ? _seconds.Idle + 1 : 0,
            seen.UnsentBytes > 0 && seen.UnsentBytes == _lastSeen.UnsentBytes ? _seconds.Stuck + 1 : 0);
        _lastSeen = seen;
        _sender.TrimBuffer();
        _unsent.Resume();
        if (_seconds.Silent > 0)
        {
            _ = Interlocked.Exchange(ref _busy, null)?.CancelAsync();
        }

        var sincePing = _seconds.Silent - Math.Ceiling(_limits.KeepAliveInterval.TotalSeconds);
        if (sincePing >= _limits.KeepAliveTimeout.TotalSeconds)
        {
            _sender.Close(Http2Error.Internal, "keepalive ping timed out");
        }
        else if (sincePing == 0)
        {
            _sender.SendControl(FrameType.Ping, FrameFlags.None, "quorate?"u8);
        }
        else if (_seconds.Stuck >= StuckSeconds && KeepsOthersWaiting)
        {
            _seconds.Stuck = 0;
            _sender.DropUnsent();
        }
        else if (_seconds.Idle >= IdleSeconds + StuckSeconds)
        {
            // The graceful shutdown of this idle connection is stuck: the client has not read our GOAWAY.
            _sender.Close(Http2Error.None, "");
        }
        else if (_seconds.Idle >= IdleSeconds || (_isRejected && seen.StreamId > 0)
            || (_availability == Availability.Excluded && (seen.StreamId > 0 || _seconds.Idle > 1)))
        {
            _ = DrainAsync();
        }
    }

    private bool KeepsOthersWaiting =>
        _unsent.AreWaitedFor || (_unsent.Account.Budget.Waiting > 0 && _unsent.Bytes >= SendBacklog.LargeBytes);

    private async Task ReadPrefaceAsync(int count)
    {
        var first = Preface.ToArray();
        while (count < first.Length)
        {
            count += await _socket.ReadAtLeastAsync(first.AsMemory(count), 1, cancellationToken: _sender.Closed);
            Http2Exception.ThrowUnless(
                Preface.StartsWith(first.AsSpan(0, count)), Http2Error.Protocol, "invalid HTTP/2 connection preface");
        }
    }

    private async Task ReceiveAsync()
    {
        var (since, isCostly) = (Stopwatch.GetTimestamp(), false);
        CancellationTokenSource? busy = null;
        while (true)
        {
            var waits = false;
            if (busy is null && _input.TryRelease())
            {
                await Started(_socket.ReadAsync(Memory<byte>.Empty, _sender.Closed), ref waits);
                await _buffers.WaitToReadAsync(_sender.Closed);
            }

            try
            {
                var count = await Started(_socket.ReadAsync(_input.Free(), busy?.Token ?? _sender.Closed), ref waits);
                if (count == 0)
                {
                    return;
                }

                _input.Came(count);
            }
            catch (OperationCanceledException) when (busy is not null && !_sender.Closed.IsCancellationRequested)
            {
                // Tick has found the connection silent.
                busy.Dispose();
                busy = null;
                continue;
            }

            if (Interlocked.Increment(ref _recentReads) >= BusyReadsMin && busy is null
                && _buffers.CanSpare(InputBytesMax))
            {
                Volatile.Write(ref _busy, busy = CancellationTokenSource.CreateLinkedTokenSource(_sender.Closed));
            }

            since = waits ? Stopwatch.GetTimestamp() : since;

            // If the previous read took more than one time slice to process, move to the thread pool at once.
            var mustYield = isCostly;
            isCostly = false;
            while (mustYield || !TryTakeFrames(since))
            {
                (isCostly, mustYield) = (!mustYield, false);
                ChargeBuffers();
                await Task.Yield();
                if (_memoryWait.IsWaiting)
                {
                    // The client is not silent, so its keepalive must not time out.
                    Interlocked.Increment(ref _recentReads);
                    await _unsent.Account.Budget.WaitForNextPollAsync(_sender.Closed);
                }

                while (_sender.IsBackedUp)
                {
                    await Task.Delay(ReadPause, _sender.Closed);
                }

                since = Stopwatch.GetTimestamp();
            }
        }
    }

    // Charges the buffers if a read has to wait.
    private ValueTask<int> Started(ValueTask<int> reading, ref bool waits)
    {
        if (!reading.IsCompleted)
        {
            waits = true;
            ChargeBuffers();
        }

        return reading;
    }

    private void ChargeBuffers()
    {
        var bytes = _input.Capacity + Math.Max(0, _receiver.HeaderBytes - FreeHeaderBytes);
        _buffers.Add(bytes - _chargedBytes);
        _chargedBytes = bytes;
        _buffers.OnWaiting();
    }

    // Processes the received frames. Returns false if it stops early because the connection has used up its time slice,
    // the client is not reading its responses, or a frame waits for memory.
    private bool TryTakeFrames(long since)
    {
        using var burst = Burst.Begin();
        var streamBefore = _receiver.LastStreamId;
        for (var count = 1; Frame.TryRead(_input.Filled, out var frame); count++)
        {
            if (!_receiver.TryTake(frame))
            {
                _memoryWait.OnPostponed();
                return false;
            }

            _memoryWait.OnTaken();
            _input.Used(Frame.HeadBytes + frame.Payload.Length);
            if ((count % FramesPerClockRead == 1 && Burst.IsSliceOver(since)) || _sender.IsBackedUp)
            {
                return false;
            }
        }

        // Several requests in one read suggest high load, so other connections probably have requests waiting too.
        // Defer the node loop's next iteration, so that it handles all of them in one batch.
        var requests = (_receiver.LastStreamId - streamBefore) / 2;
        if (requests > 1 && _turns is not null && burst.TakeTurn() is { } turn)
        {
            _turns.Enqueue(turn);
        }

        return true;
    }
}
