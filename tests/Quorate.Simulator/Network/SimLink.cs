namespace Quorate.Simulator;

/// <summary>One direction of the path between two machines. The default adds no delay and has no limit.</summary>
/// <param name="DelayUs">The one-way delay.</param>
/// <param name="Megabits">The bandwidth of each connection, in Mbit/s; 0 for unlimited.</param>
internal readonly record struct SimLink(long DelayUs, int Megabits)
{
    /// <summary>Whether all connections on the path share <see cref="Megabits"/>, and take turns by packet.</summary>
    public bool IsShared { get; init; }

    public long TransmitUs(int bytes) => Megabits == 0 ? 0 : 8L * bytes / Megabits;
}
