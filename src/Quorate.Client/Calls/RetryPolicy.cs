using System.Diagnostics;
using Quorate.Client.Calls.Tls;

namespace Quorate.Client.Calls;

/// <summary>The retry policy: tracks the failed attempts of one call, and decides whether and where to retry.</summary>
/// <param name="endpoints">The endpoints to try.</param>
/// <param name="options">The time limits.</param>
/// <param name="isIdempotent">Whether the call is idempotent.</param>
/// <param name="startedAt">When the call began.</param>
internal sealed class RetryPolicy(
    EndpointPool endpoints, QuorateClientOptions options, bool isIdempotent, long startedAt)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);

    // A credentials callback that fails for longer than this is more likely misconfigured than briefly unavailable.
    private static readonly TimeSpan CallbackRetryMax = TimeSpan.FromSeconds(3);

    private TimeSpan _pause = FirstPause;
    private QuorateException? _error;
    private (ICallFault Fault, Endpoint At)? _unconfirmed;
    private int _failures;
    private int _tlsFaultsInRow;
    private bool _roundHasPendingLookup;

    /// <summary>Whether an attempt of a call that is not idempotent may have been applied, or may still be.</summary>
    public bool IsInDoubt => _unconfirmed is not null;

    /// <summary>
    /// Whether the call is a revert, copy or move. The server recomputes the changes for each attempt of such a call,
    /// so an error from a retry does not show whether an earlier attempt was applied.
    /// </summary>
    public bool IsRecomputedPerAttempt { get; init; }

    private TimeSpan Elapsed => Stopwatch.GetElapsedTime(startedAt);

    private TimeSpan Left => options.CallTimeout - Elapsed;

    /// <summary>
    /// Returns the next endpoint to try. Each time all endpoints have failed, it first waits so that a leader can be
    /// elected.
    /// </summary>
    /// <param name="fault">Why the attempt failed.</param>
    /// <param name="failed">Where it failed.</param>
    /// <param name="hasWriteId">Whether the cluster would recognize a second copy of the attempt.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="QuorateException">The call has failed.</exception>
    public async ValueTask<Endpoint> NextEndpointOrThrowAsync(
        ICallFault fault, Endpoint failed, bool hasWriteId, CancellationToken cancellationToken)
    {
        // ExplainAsync can contact the failed endpoint to find out whether it expects TLS. Skip that probe if the call
        // is idempotent and can move on to an untried endpoint. For a write, a TLS fault proves that it had no effect.
        var mayProbePlaintext = !isIdempotent || _failures + 1 >= endpoints.Count;
        fault = await failed.ExplainAsync(fault, mayProbePlaintext, Left, cancellationToken).ConfigureAwait(false);
        _tlsFaultsInRow = fault is TlsFault ? _tlsFaultsInRow + 1 : 0;

        // Fail over even if this call will not be retried, so that the next call avoids an unresponsive endpoint.
        var isFinalRejection = !fault.IsTransient && fault.IsNotDone;
        var next = isFinalRejection ? failed : endpoints.FailOverFrom(failed);
        TrackUnconfirmed(fault, failed);

        // If an attempt may have been applied, only a write id keeps a retry from applying it twice. A disposed client
        // cannot resend either, and must report the unknown outcome.
        var cannotResend = IsInDoubt && (!hasWriteId || endpoints.Closed.IsCancellationRequested);
        if (!fault.IsTransient || cannotResend)
        {
            throw ReportFailure(fault.ToException(failed));
        }

        _error = ChooseError(fault, failed);
        _failures++;

        // Fail at once if TLS failed at every endpoint. Retrying cannot fix a bad certificate or an http/https mix-up.
        if (_tlsFaultsInRow >= endpoints.Count)
        {
            var hasTlsError = _error.Reason == QuorateErrorReason.TlsHandshakeFailed;
            throw ReportFailure(hasTlsError ? _error : fault.ToException(failed));
        }

        // Report a slow DNS lookup before the deadline interrupts an attempt, which would hide that nothing was sent.
        _roundHasPendingLookup |= fault.IsLookupPending;
        var isLookupTooSlow =
            fault.IsLookupPending && _failures >= endpoints.Count && Left <= options.Dialer.LookupWait + _pause;

        // Unauthenticated is transient only if the credentials callback threw. One that keeps failing is probably
        // misconfigured, but a write in doubt keeps retrying to learn its outcome.
        var isCallbackBroken =
            fault.Reason == QuorateErrorReason.Unauthenticated && !IsInDoubt && Elapsed >= CallbackRetryMax;
        if (isLookupTooSlow || isCallbackBroken)
        {
            throw ReportFailure(fault.ToException(failed));
        }

        var isRoundOver = _failures % endpoints.Count == 0;
        if (isRoundOver)
        {
            if (ShouldGiveUp())
            {
                throw ReportFailure(_error);
            }

            await Task.Delay(_pause, cancellationToken).ConfigureAwait(false);

            // An endpoint whose DNS lookup is pending has not been tried yet, so do not back off further.
            if (!_roundHasPendingLookup)
            {
                _pause = _pause < PauseMax / 2 ? 2 * _pause : PauseMax;
            }

            _roundHasPendingLookup = false;
        }

        return Left > TimeSpan.Zero ? next : throw ReportFailure(_error);
    }

    /// <summary>Logs and returns the error for a failed call whose write may have been applied.</summary>
    public QuorateException ReportUnknownOutcome()
    {
        var (fault, at) = _unconfirmed!.Value;
        endpoints.Logger.OutcomeUnknown(at.Name, fault.Reason);
        return fault.ToUnknownOutcome(at);
    }

    // Remembers the first attempt that may have been applied, until an error proves that none was.
    private void TrackUnconfirmed(ICallFault fault, Endpoint failed)
    {
        var provesNoneApplied = fault is CallFault { IsRecorded: true } && !IsRecomputedPerAttempt;
        var mayBeApplied = !fault.IsNotDone;
        if (provesNoneApplied)
        {
            _unconfirmed = null;
        }
        else if (mayBeApplied && !isIdempotent)
        {
            _unconfirmed ??= (fault, failed);
        }
    }

    // Normally, stop retrying after LeaderTimeout. If an attempt may have been applied, retry for the whole call
    // timeout instead: giving up would leave the caller with an unknown outcome, the worst result. Do the same during a
    // DNS lookup, because that endpoint has not been tried yet.
    private bool ShouldGiveUp()
    {
        var isPastLeaderTimeout = !_roundHasPendingLookup && Elapsed + _pause >= options.LeaderTimeout;
        if (_pause >= Left)
        {
            return true;
        }

        return !IsInDoubt && (isPastLeaderTimeout || endpoints.Monitor.RejectsCalls);
    }

    // Returns the error to report if the call fails. An error from a member is more useful than a failure to connect.
    private QuorateException ChooseError(ICallFault fault, Endpoint failed)
    {
        if (_error is null || fault.ServerMessage is not null)
        {
            return fault.ToException(failed);
        }

        var isFirstRound = _failures < endpoints.Count;
        return isFirstRound ? Combine(_error, fault.ToException(failed)) : _error;
    }

    // If an earlier attempt may have been applied, reports an unknown outcome even if the last attempt was rejected.
    private QuorateException ReportFailure(QuorateException error)
    {
        endpoints.Monitor.OnCallFailed(error);
        return IsInDoubt ? ReportUnknownOutcome() : error;
    }

    // Merges connection errors so that the message names every endpoint. A TLS failure takes precedence as the reason,
    // because it is more informative than a closed port.
    private static QuorateException Combine(QuorateException first, QuorateException next)
    {
        var areConnectionErrors = IsConnectionError(first) && IsConnectionError(next);
        if (!areConnectionErrors)
        {
            return first;
        }

        var isFirstTlsFailure = next.Reason == QuorateErrorReason.TlsHandshakeFailed && first.Reason != next.Reason;
        var main = isFirstTlsFailure ? next : first;
        return new(main.Reason, $"{first.Message}; {next.Message}", main.InnerException)
        {
            Endpoint = main.Endpoint,
            Details = main.Details,
        };
    }

    private static bool IsConnectionError(QuorateException error) => error.ServerMessage is null
        && error.Reason is QuorateErrorReason.Unreachable or QuorateErrorReason.TlsHandshakeFailed;
}
