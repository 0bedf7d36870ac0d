namespace Quorate.Server.Services;

/// <summary>
/// Limits a request rate with a token bucket that holds one second's worth of requests. Requests over the rate are
/// delayed, which slows down a client that waits for its responses. The delays end at different times, so that the
/// client's next requests do not arrive in a burst.
/// </summary>
internal sealed class Throttle(TimeProvider time)
{
    public const int DelayMsMin = 20, DelayMsMax = 1000;

    private const int GapMs = 5;

    // Limits the memory that delayed requests hold. Once they hold DelayedBytesMax, further requests skip the delay.
    private const long DelayedBytesMax = 8 << 20, RequestOverheadBytes = 2 << 10;

    private readonly Lock _gate = new();
    private readonly long _startedAt = time.GetTimestamp();
    private double _tokens = double.MaxValue;
    private double _filledMs;
    private double _lastDueMs;
    private int _overflowMs;
    private long _delayedBytes;

    private double NowMs => time.GetElapsedTime(_startedAt).TotalMilliseconds;

    public bool TryTake(long perSecond)
    {
        lock (_gate)
        {
            var now = NowMs;
            _tokens = Math.Min(perSecond, _tokens + ((now - _filledMs) * perSecond / 1000));
            _filledMs = now;
            var hasToken = _tokens >= 1;
            _tokens -= hasToken ? 1 : 0;
            return hasToken;
        }
    }

    /// <summary>Counts the extra cost of a request that was already admitted. Later requests wait for it.</summary>
    public void Charge(double requests)
    {
        lock (_gate)
        {
            _tokens -= requests;
        }
    }

    /// <summary>Delays a request, and returns the length of the delay.</summary>
    /// <param name="bytes">The size of the request.</param>
    /// <param name="timeLeft">The time until the client's deadline. The delay is at most half of it.</param>
    public async ValueTask<TimeSpan> DelayAsync(long bytes, TimeSpan timeLeft)
    {
        var began = time.GetTimestamp();
        bytes += RequestOverheadBytes;
        if (Interlocked.Add(ref _delayedBytes, bytes) <= DelayedBytesMax)
        {
            var delayMs = Math.Clamp(timeLeft.TotalMilliseconds / 2, 0, NextDelayMs());
            await Task.Delay(TimeSpan.FromMilliseconds(delayMs), time);
        }

        Interlocked.Add(ref _delayedBytes, -bytes);
        return time.GetElapsedTime(began);
    }

    private double NextDelayMs()
    {
        lock (_gate)
        {
            var now = NowMs;
            var delay = Math.Max(DelayMsMin, _lastDueMs + GapMs - now);
            if (delay <= DelayMsMax)
            {
                _lastDueMs = now + delay;
                return delay;
            }

            // The schedule is full. Spread further requests over the upper half of the maximum delay.
            _overflowMs = (_overflowMs + 1) % (DelayMsMax / 2);
            return DelayMsMax - _overflowMs;
        }
    }
}
