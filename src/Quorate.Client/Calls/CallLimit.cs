namespace Quorate.Client.Calls;

/// <summary>Applies one call timeout to an operation that consists of several calls.</summary>
internal static class CallLimit
{
    /// <summary>
    /// Added to the timeout of the whole operation. If the operation's first call hangs, that call then times out
    /// first, and its error describes the cause better.
    /// </summary>
    public static readonly TimeSpan Slack = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Runs an operation with a timeout. If it times out, a write fails with <c>OutcomeUnknown</c> and a read with
    /// <c>Timeout</c>.
    /// </summary>
    public static async Task<T> RunAsync<T>(
        TimeSpan timeout, bool isWrite, Func<CancellationToken, Task<T>> operation, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(timeout + Slack);
        try
        {
            return await operation(limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (limit.IsCancellationRequested)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw Exceeded(timeout, isWrite);
        }
    }

    /// <summary>Creates the error for an operation that has timed out.</summary>
    public static QuorateException Exceeded(TimeSpan timeout, bool mayBeApplied)
    {
        var cause = $"the operation did not complete within the call timeout of {timeout.TotalSeconds} s";
        return mayBeApplied
            ? new QuorateException(QuorateErrorReason.OutcomeUnknown, $"{cause}; it may still be applied")
            : new QuorateException(QuorateErrorReason.Timeout, cause);
    }
}
