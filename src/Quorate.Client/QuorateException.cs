using Quorate.Client.Admin;

namespace Quorate.Client;

/// <summary>
/// The exception that is thrown when a call fails. Check <see cref="Reason"/> to handle specific failures.
/// </summary>
public sealed class QuorateException : Exception
{
    /// <summary>Creates an exception with the specified reason and message.</summary>
    /// <param name="reason">The reason for the failure.</param>
    /// <param name="message">A message that describes the error and how to resolve it.</param>
    /// <param name="innerException">The underlying transport error, if any.</param>
    public QuorateException(QuorateErrorReason reason, string message, Exception? innerException = null)
        : base(message, innerException) => Reason = reason;

    /// <summary>Gets the reason for the failure.</summary>
    public QuorateErrorReason Reason { get; }

    /// <summary>
    /// Gets the server's exact error string, in etcd's format, or <see langword="null"/> if the error did not come from
    /// the server.
    /// </summary>
    public string? ServerMessage { get; init; }

    /// <summary>
    /// Gets the server's error code and reason, as in the HTTP API, and whether the call may be retried. It is
    /// <see langword="null"/> if the server sent none, as with etcd, older members and canceled watches.
    /// <see cref="IAdminClient"/> calls have <see cref="Details"/> instead.
    /// </summary>
    public ErrorDetails? ServerError
    {
        get => field ?? (InnerException is QuorateException inner && inner.Reason == Reason ? inner.ServerError : null);
        init;
    }

    /// <summary>Gets the last endpoint that was tried, or <see langword="null"/> if none was.</summary>
    public string? Endpoint { get; init; }

    /// <summary>
    /// Gets the oldest retained revision, if a watch failed because its history was compacted. If it failed because the
    /// store was replaced, this is the new store's revision, or null with <see cref="WatchOptions.DetectsRollback"/>.
    /// </summary>
    public long? CompactRevision { get; init; }

    /// <summary>Gets the conflict that aborted a transaction, or <see langword="null"/> for other failures.</summary>
    public TransactionConflict? Conflict { get; init; }

    /// <summary>The error code and related fields of an <see cref="IAdminClient"/> call; otherwise null.</summary>
    public ErrorDetails? Details { get; init; }
}
