namespace Quorate.Client.Admin;

/// <summary>A scheduled backup.</summary>
public sealed class BackupDetails
{
    /// <summary>Its path on the node, or its S3 URL.</summary>
    public string? Path { get; init; }

    /// <summary>When it was started.</summary>
    public DateTimeOffset TakenAt { get; init; }

    /// <summary>Its age by the node's clock.</summary>
    public long AgeSeconds { get; init; }

    /// <summary>The revision of the store in it.</summary>
    public long Revision { get; init; }

    /// <summary>Its stored size.</summary>
    public long Bytes { get; init; }
}
