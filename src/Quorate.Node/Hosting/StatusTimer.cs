namespace Quorate.Node;

/// <summary>
/// A periodic timer that runs only while a condition on the member holds. The node loop checks the condition when it
/// publishes the status, so the timer wakes no thread otherwise.
/// </summary>
internal sealed class StatusTimer : IDisposable
{
    private readonly TimeProvider _time;
    private readonly TimeSpan _interval;
    private readonly Func<bool> _isNeeded;
    private readonly Action _callback;
    private readonly ITimer _timer;
    private long _firedAt;
    private int _isArmed;

    /// <param name="member">The member. If it has no node loop, the timer always runs.</param>
    /// <param name="time">The clock.</param>
    /// <param name="interval">The shortest time between two calls of the callback.</param>
    /// <param name="isNeeded">The condition. It runs on the node loop, and must not block or throw.</param>
    /// <param name="callback">Runs on the thread pool.</param>
    public StatusTimer(
        IHostedMember member, TimeProvider time, TimeSpan interval, Func<bool> isNeeded, Action callback)
    {
        _time = time;
        _interval = interval;
        _isNeeded = isNeeded;
        _callback = callback;
        _firedAt = time.GetTimestamp();
        _timer = time.CreateTimer(_ => Fire(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        if (!member.TryObserveStatus(ArmIfNeeded))
        {
            _timer.Change(interval, interval);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _timer.Dispose();

    private void ArmIfNeeded()
    {
        if (Volatile.Read(ref _isArmed) == 0 && _isNeeded())
        {
            Volatile.Write(ref _isArmed, 1);
            var left = _interval - _time.GetElapsedTime(_firedAt);
            _timer.Change(left > TimeSpan.Zero ? left : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        }
    }

    private void Fire()
    {
        try
        {
            _firedAt = _time.GetTimestamp();
            _callback();
        }
        finally
        {
            Volatile.Write(ref _isArmed, 0);
        }
    }
}
