namespace Quorate.Server;

/// <summary>Opens the store for a backup. Its methods block, and fail with <see cref="IOException"/>.</summary>
internal interface IBackupViews
{
    /// <summary>The read is linearizable, so that a partitioned member saves no stale backup.</summary>
    OpenBackup OpenCurrent(CancellationToken cancellationToken);

    /// <summary>Opens what this member has applied, which needs no quorum.</summary>
    OpenBackup OpenApplied(CancellationToken cancellationToken);
}
