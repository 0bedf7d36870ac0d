namespace Quorate.Simulator;

/// <summary>
/// One run of a node's process. Every simulated I/O call passes through <see cref="Touch"/>, which makes it a possible
/// crash point. Calls from a dead process have no effect.
/// </summary>
internal sealed class SimProcess
{
    private int _touchesLeft = -1;

    public bool IsAlive { get; private set; } = true;

    /// <summary>Whether a crash is scheduled.</summary>
    public bool IsDoomed => _touchesLeft >= 0;

    /// <summary>
    /// Whether a checker is inspecting this process. While it is, simulated I/O calls neither fail nor trigger a crash.
    /// </summary>
    public bool IsInspected { get; set; }

    /// <summary>Schedules a crash after <paramref name="touches"/> more I/O calls.</summary>
    public void Doom(int touches) => _touchesLeft = touches;

    /// <summary>Cancels the scheduled crash.</summary>
    public void Spare() => _touchesLeft = -1;

    public void Kill() => IsAlive = false;

    /// <exception cref="SimulatedCrashException">The process crashes at this call, or is already dead.</exception>
    public void Touch()
    {
        if (!IsAlive)
        {
            throw new SimulatedCrashException();
        }

        if (!IsInspected && _touchesLeft >= 0 && _touchesLeft-- == 0)
        {
            IsAlive = false;
            throw new SimulatedCrashException();
        }
    }
}
