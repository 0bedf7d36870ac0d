namespace Quorate.Client.Admin;

/// <summary>A scheduled backup.</summary>
public sealed class BackupDetails
{
    /// <summary>The backup's path on the node, or its S3 URL.</summary>
    public string? Path { get; init; }

    /// <summary>When the backup was started.</summary>
    public DateTimeOffset TakenAt { get; init; }

    /// <summary>The backup's age in seconds, by the node's clock.</summary>
    public long AgeSeconds { get; init; }

    /// <summary>The revision of the store that the backup contains.</summary>
    public long Revision { get; init; }

    /// <summary>The stored size of the backup, in bytes.</summary>
    public long Bytes { get; init; }
}
