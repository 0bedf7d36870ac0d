namespace Quorate.Client.Admin;

/// <summary>The state of a node's continuous backup, which saves the changes between scheduled backups.</summary>
public sealed class BackupChanges
{
    /// <summary>The time between two saves, in seconds.</summary>
    public long IntervalSeconds { get; init; }

    /// <summary>The revision that a merge would restore; null on a standby node, and before the first backup.</summary>
    public long? Revision { get; init; }

    /// <summary>When the store last had nothing newer than <see cref="Revision"/>.</summary>
    public DateTimeOffset? CurrentAt { get; init; }

    /// <summary>The seconds since <see cref="CurrentAt"/>, whose writes a restore would lose.</summary>
    public long? AgeSeconds { get; init; }

    /// <summary>How many complete copies the node has saved instead of increments since it started.</summary>
    public long Bases { get; init; }
}
