namespace Quorate.Extensions;

/// <summary>
/// Work that runs on one instance of an application at each occurrence of a schedule. Register it with
/// <c>AddQuorateScheduledJob</c>. Each run has its own service scope.
/// </summary>
public interface IScheduledJob
{
    /// <summary>Runs the job for one occurrence.</summary>
    /// <remarks>
    /// If it returns, the run has succeeded. If it throws, the run has failed, or was interrupted if the token is
    /// canceled by then. A failed run is not retried.
    /// </remarks>
    /// <param name="context">The occurrence, and the leadership for fencing.</param>
    /// <param name="cancellationToken">Canceled at shutdown, and before the lease can expire.</param>
    Task RunAsync(ScheduledJobContext context, CancellationToken cancellationToken);
}
