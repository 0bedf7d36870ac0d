namespace Quorate.Client.Admin;

/// <summary>The state of a node's scheduled backups.</summary>
public sealed class BackupStatus
{
    /// <summary>The directory or S3 URL.</summary>
    public string? Destination { get; init; }

    /// <summary>Whether this node skips uploading backups because the leader uploads them.</summary>
    public bool Standby { get; init; }

    /// <summary>The id of the key that this node encrypts backups with; null if it does not encrypt them.</summary>
    public string? KeyId { get; init; }

    /// <summary>Whether the key is a line that is no secret, such as a comment or part of a public key.</summary>
    public bool KeyExposed { get; init; }

    /// <summary>The last good backup; null if the node knows of none.</summary>
    public BackupDetails? Latest { get; init; }

    /// <summary>The state of the continuous backup; null if it is off.</summary>
    public BackupChanges? Changes { get; init; }

    /// <summary>The number of failed attempts since the node started.</summary>
    public long Failures { get; init; }

    /// <summary>Why the last attempt failed; null if it succeeded.</summary>
    public string? Error { get; init; }

    /// <summary>Whether two scheduled backups in a row were missed, or the changes are minutes late.</summary>
    public bool Overdue { get; init; }

    /// <summary>Whether the last attempt failed or backups are overdue.</summary>
    public bool IsFailing => Error is not null || Overdue;
}
