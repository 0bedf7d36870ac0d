using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>The record of a quorum recovery, kept for operators.</summary>
public sealed record RecoveryNote
{
    /// <summary>The time of the recovery.</summary>
    public required DateTimeOffset At { get; init; }

    /// <summary>The id of the new cluster.</summary>
    public required UInt128 Cluster { get; init; }

    /// <summary>The directory's previous identity.</summary>
    public required LogIdentity From { get; init; }

    /// <summary>The last entry of the recovered log. All entries up to it were applied.</summary>
    public required EntryId Last { get; init; }

    /// <summary>
    /// The last log index that was known to be committed. The recovery also applied any later entries, committed or
    /// not.
    /// </summary>
    public required LogIndex KnownCommitted { get; init; }

    /// <summary>Warnings about what the recovery may have lost or could not verify, one sentence each.</summary>
    public required IReadOnlyList<string> Doubts { get; init; }

    /// <summary>The version of the program that performed the recovery.</summary>
    public required string Program { get; init; }

    /// <summary>For example, <c>2026-01-31T12:00:00Z from entry 42@7</c>.</summary>
    public override string ToString() => $"{At:yyyy-MM-dd'T'HH:mm:ss'Z'} from entry {Last}";
}
