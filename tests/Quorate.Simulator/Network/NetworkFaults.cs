namespace Quorate.Simulator;

/// <summary>The current message faults. The network tracks partitions separately.</summary>
internal sealed class NetworkFaults
{
    /// <summary>Chance that a frame never arrives.</summary>
    public double LossChance { get; set; }

    /// <summary>Chance that a frame arrives a second time, later.</summary>
    public double DuplicateChance { get; set; }

    /// <summary>Chance that a frame gets a separate delay, so that later frames overtake it.</summary>
    public double ReorderChance { get; set; }

    public long DelayMinUs { get; set; } = 100;

    public double DelayMeanUs { get; set; } = 100;

    /// <summary>The buffer size of each direction of a connection. Sends beyond it are rejected.</summary>
    public int QueueBytesMax { get; set; } = 4 * 1024 * 1024;

    /// <summary>The probability that a send resets the connection.</summary>
    public double ResetChance { get; set; }

    public void Heal()
    {
        LossChance = DuplicateChance = ReorderChance = ResetChance = 0;
        DelayMinUs = 100;
        DelayMeanUs = 100;
        QueueBytesMax = 4 * 1024 * 1024;
    }
}
