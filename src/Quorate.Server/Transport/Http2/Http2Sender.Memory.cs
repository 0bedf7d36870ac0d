namespace Quorate.Server.Transport.Http2;

/// <content>What the streams and buffers of a connection charge to the memory budget.</content>
internal sealed partial class Http2Sender
{
    /// <summary>The memory limit for all unfinished requests of a connection.</summary>
    public const long HeldBytesMax = 256 << 20;

    // Every call is charged a fixed amount to the memory budget: DirectCallBytes if it has a fast-path handler, or
    // ExchangeBytes if it needs an HttpContext. The amount covers the call's state, its headers, and a body of up to 1
    // KiB (MemoryReservation.FreeBytes).
    private const int DirectCallBytes = 3 << 10;
    private const int ExchangeBytes = 10 << 10;

    // A request body is in memory twice: once as the request, and once inside the command that is proposed to Raft.
    private const int BodyCopies = 2;

    // This much of the socket's buffer is included in the fixed charge for every connection.
    private const int FreeBufferBytes = 1 << 10;

    // How many monitoring requests a connection may have open beyond its limits.
    private const int ExemptStreamsMax = 2;

    private int _exemptStreams;
    private long _held;
    private long _bufferCharged;

    /// <summary>
    /// Whether to stop reading requests, because the client is not reading its responses and memory is short.
    /// </summary>
    public bool IsBackedUp => Account.Budget.IsTight && _frames.Buffer.Length > (2 * BufferedBytes) + FreeBufferBytes;

    // How far response bodies may fill the socket's buffer. The buffer has two halves, which grow by doubling.
    private int BufferedBytes => (int)Math.Min(BufferedBytesMax, Account.SmallShare / 2);

    private MemoryAccount Account => _unsent.Account;

    /// <summary>
    /// Charges bytes to a request, or releases them if negative. Returns false if they do not fit in the memory budget.
    /// A request that exceeds its connection's limit is reset.
    /// </summary>
    /// <param name="stream">The request.</param>
    /// <param name="bytes">The change in the size of its body.</param>
    /// <param name="isGathered">Whether no handler has seen the body yet, so that there is only one copy of it.</param>
    public bool TryHold(Http2Stream stream, long bytes, bool isGathered = false)
    {
        lock (_gate)
        {
            if (bytes > 0 && IsTooMuch(stream.Held + bytes))
            {
                Reset(stream, Http2Error.EnhanceYourCalm);
            }

            return stream.IsClosed || TryChargeBody(stream, bytes, isGathered);
        }
    }

    /// <summary>Waits briefly to reserve memory for more of a body, before the client is allowed to send it.</summary>
    public async Task ExpectAsync(Http2Stream stream, int bytes, CancellationToken cancellationToken)
    {
        MemoryReservation body;
        lock (_gate)
        {
            if (stream.IsClosed)
            {
                return;
            }

            body = LargeBodyOf(stream);
        }

        // Continue even if the reservation fails: the rest of the body is often much shorter than the amount requested
        // here, and may still fit in the memory budget.
        await body.ReserveAsync(stream.Held + bytes, cancellationToken);
    }

    /// <summary>Frees the socket's buffer if it has grown and is empty now.</summary>
    public void TrimBuffer()
    {
        lock (_gate)
        {
            if (_bufferCharged > 0 && !_isWriting)
            {
                _frames.Buffer.Trim();
                ChargeBuffer();
            }
        }
    }

    // Whether to reject a request because its connection is over the memory limit. Small requests such as lease
    // renewals are exempt: a small body adds less memory than the overhead of its HTTP/2 stream.
    private bool IsTooMuch(long ofStream) => _held > HeldBytesMax && ofStream >= SendBacklog.LargeBytes;

    private bool TryChargeCall(Http2Stream stream)
    {
        var bytes = stream.Direct is null ? ExchangeBytes : DirectCallBytes;
        if (!Account.TryAdd(stream.Head.Use, bytes))
        {
            return false;
        }

        stream.CallCharged = bytes;
        if (TryChargeBody(stream, stream.Head.Size, isGathered: false))
        {
            return true;
        }

        ReleaseMemory(stream);
        return false;
    }

    // Accepts a probe or a metrics request that would be rejected: operators need them most under overload.
    private bool TryExempt(Http2Stream stream)
    {
        if (_exemptStreams >= ExemptStreamsMax || stream.Head is not { IsMonitoring: true, Size: <= ExchangeBytes / 4 })
        {
            return false;
        }

        (stream.IsExempt, stream.CallCharged) = (true, ExchangeBytes);
        Account.Add(stream.Head.Use, ExchangeBytes);
        _exemptStreams++;
        return true;
    }

    // Small bodies are charged to MemoryUse.Calls, separately from large bodies. Small requests are therefore still
    // accepted while their connection holds a lot of data.
    private bool TryChargeBody(Http2Stream stream, long bytes, bool isGathered)
    {
        var held = stream.Held + bytes;
        var largeBytes = held <= SendBacklog.LargeBytes ? 0 : isGathered ? held / BodyCopies : held;
        if (bytes >= 0 && largeBytes > 0 && !LargeBodyOf(stream).TryReserve(largeBytes))
        {
            return false;
        }

        if (bytes <= 0)
        {
            stream.LargeBody?.Resize(largeBytes);
        }

        var more = SmallBodyCharge(held) - SmallBodyCharge(stream.Held);
        if (more <= 0 || held > SendBacklog.LargeBytes)
        {
            Account.Add(MemoryUse.Calls, more);
        }
        else if (!Account.TryAdd(MemoryUse.Calls, more))
        {
            return false;
        }

        stream.Held = held;
        _held += bytes;
        return true;
    }

    private static long SmallBodyCharge(long held) =>
        held is <= MemoryReservation.FreeBytes or > SendBacklog.LargeBytes ? 0 : BodyCopies * held;

    private MemoryReservation LargeBodyOf(Http2Stream stream) =>
        stream.LargeBody ??= new MemoryReservation(Account) { Weight = BodyCopies };

    private void ReleaseMemory(Http2Stream stream)
    {
        _held -= stream.Held;
        _exemptStreams -= stream.IsExempt ? 1 : 0;
        Account.Add(MemoryUse.Calls, -SmallBodyCharge(stream.Held));
        Account.Add(stream.Head.Use, -stream.CallCharged);
        stream.LargeBody?.Dispose();
    }

    private void ChargeBuffer()
    {
        var bytes = Math.Max(0, _frames.Buffer.Capacity - FreeBufferBytes);
        Account.Add(MemoryUse.Buffers, bytes - _bufferCharged);
        _bufferCharged = bytes;
    }
}
