namespace Quorate.Client;

/// <summary>How a member is.</summary>
/// <param name="Header">Who has answered, and at which state.</param>
public sealed record StatusAnswer(AnswerHeader Header) : Answer(Header)
{
    /// <summary>The version of etcd whose API it serves.</summary>
    public string Version { get; init; } = "";

    /// <summary>The version of etcd whose storage it stands for.</summary>
    public string StorageVersion { get; init; } = "";

    /// <summary>The member that leads; 0 if it knows none.</summary>
    public ulong Leader { get; init; }

    /// <summary>Whether it only receives, and does not count in majorities.</summary>
    public bool IsLearner { get; init; }

    /// <summary>The last entry of the log that it knows to be safe.</summary>
    public ulong RaftIndex { get; init; }

    /// <summary>The last entry of the log that its store has executed.</summary>
    public ulong RaftAppliedIndex { get; init; }

    /// <summary>How much room the data has taken.</summary>
    public long DbSizeBytes { get; init; }

    /// <summary>How much of it is in use.</summary>
    public long DbSizeInUseBytes { get; init; }

    /// <summary>How much it may take; 0 is no limit.</summary>
    public long DbSizeQuotaBytes { get; init; }

    /// <summary>The version that a downgrade is enabled to; null when none is.</summary>
    public string? DowngradeTarget { get; init; }

    /// <summary>What is wrong, a sentence each.</summary>
    public IReadOnlyList<string> Errors { get; init; } = [];
}
