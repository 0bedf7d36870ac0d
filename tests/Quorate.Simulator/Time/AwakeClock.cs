namespace Quorate.Simulator;

/// <summary>
/// Virtual time during which at least one machine ran. If all machines are suspended, only the start of the suspension
/// counts: as much time as a node's timer reports when it resumes.
/// </summary>
internal sealed class AwakeClock(EventQueue events, long toldAfterSuspendUs)
{
    private long _suspendedSince = -1;
    private long _sleptUs;

    public long Now => (_suspendedSince < 0 ? events.Now : _suspendedSince) - _sleptUs;

    /// <summary>Called when machines are suspended, stopped or started.</summary>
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
