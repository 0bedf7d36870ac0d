namespace Quorate.Simulator;

/// <summary>
/// A virtual clock that stops while no machine is running. When a machine runs again, the clock advances by the length
/// of the pause, but by at most <c>toldAfterSuspendUs</c>. That limit is the elapsed time that a node's timer reports
/// after a suspension.
/// </summary>
internal sealed class AwakeClock(EventQueue events, long toldAfterSuspendUs)
{
    private long _suspendedSince = -1;
    private long _sleptUs;

    public long Now => (_suspendedSince < 0 ? events.Now : _suspendedSince) - _sleptUs;

    /// <summary>Stops or resumes the clock. Called when machines are suspended, stopped or started.</summary>
    public void Note(bool doesAnyRun)
    {
        if (!doesAnyRun && _suspendedSince < 0)
        {
            _suspendedSince = events.Now;
        }
        else if (doesAnyRun && _suspendedSince >= 0)
        {
            _sleptUs += Math.Max(0, events.Now - _suspendedSince - toldAfterSuspendUs);
            _suspendedSince = -1;
        }
    }
}
