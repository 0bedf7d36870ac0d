using System.Threading.Channels;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>Combines the changes that follow each other closely. It is thread-safe, and has one reader.</summary>
/// <param name="quietTime">How long there must be no change for a burst to end.</param>
/// <param name="time">The clock.</param>
internal sealed class ChangeBursts(TimeSpan quietTime, TimeProvider time)
{
    /// <summary>Under constant changes, a burst ends after this multiple of the quiet time.</summary>
    public const int DelayFactorMax = 5;

    private readonly Lock _gate = new();

    // Holds an item while a burst has begun that the reader has not started to wait for.
    private readonly Channel<bool> _begun = Channel.CreateBounded<bool>(capacity: 1);
    private (long FirstAt, long LastAt, long Revision)? _burst;

    /// <summary>Records a change.</summary>
    public void Add(long revision)
    {
        lock (_gate)
        {
            var now = time.GetTimestamp();
            if (_burst is null)
            {
                _begun.Writer.TryWrite(true);
            }

            _burst = (_burst?.FirstAt ?? now, now, revision);
        }
    }

    /// <summary>Waits until a burst has ended, and returns the revision of its last change.</summary>
    public async Task<long> WaitAsync(CancellationToken cancellationToken)
    {
        await _begun.Reader.ReadAsync(cancellationToken);
        while (true)
        {
            TimeSpan left;
            lock (_gate)
            {
                var (firstAt, lastAt, revision) = _burst!.Value;
                var untilQuiet = quietTime - time.GetElapsedTime(lastAt);
                var untilOverdue = (DelayFactorMax * quietTime) - time.GetElapsedTime(firstAt);
                left = untilQuiet < untilOverdue ? untilQuiet : untilOverdue;
                if (left <= TimeSpan.Zero)
                {
                    _burst = null;
                    return revision;
                }
            }

            // A timer rounds down to milliseconds, so less than one would make this loop spin.
            await Task.Delay(TimeSpan.FromMilliseconds(Math.Ceiling(left.TotalMilliseconds)), time, cancellationToken);
        }
    }
}
