using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>A machine on the simulated network.</summary>
internal interface ISimHost
{
    /// <summary>The process that is running on this machine, or null if there is none.</summary>
    SimProcess? Process { get; }

    /// <summary>Whether its process is paused. The network buffers its incoming data meanwhile.</summary>
    bool IsPaused { get; }

    /// <summary>Whether the machine is powered off, so that connections time out instead of being refused.</summary>
    bool IsDark { get; }

    /// <summary>
    /// The virtual time at which the machine finishes sending its queued data; 0 if its bandwidth is unlimited.
    /// </summary>
    long SentAtUs => 0;

    /// <summary>Runs an action in the given process, and handles any crash.</summary>
    void Enter(SimProcess life, Action action);

    /// <summary>Called just before data from another machine is delivered to the process.</summary>
    void Hears(int host);

    /// <summary>Called with the body of each frame that the node sends.</summary>
    void FrameLeaves(ReadOnlySpan<byte> body);
}
