namespace Quorate.Simulator;

/// <summary>
/// A virtual clock that stops while no machine is running. After a suspension, a node's timer reports at most
/// <c>toldAfterSuspendUs</c> of elapsed time. To match that, this clock advances by the length of the pause, up to the
/// same limit, when it resumes.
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
