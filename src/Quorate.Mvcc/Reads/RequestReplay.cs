namespace Quorate.Mvcc;

/// <summary>Rebuilds the result of a request from its row in the <see cref="SessionTable"/>.</summary>
internal static class RequestReplay
{
    /// <summary>
    /// Checks for a duplicate request. Returns null if the request is new, the stored result if it was already applied,
    /// or an error if its id was used for another command or may have been evicted.
    /// </summary>
    /// <param name="sessions">The results of recent requests.</param>
    /// <param name="request">The request.</param>
    /// <param name="firstTriedAfter">For a retry, a revision from before its first attempt; otherwise 0.</param>
    public static ApplyResult? Replay(
        this SessionTable sessions, SessionTable.Row request, Revision firstTriedAfter = default)
    {
        if (!sessions.TryGet(request.Id, out var first))
        {
            return sessions.MayHaveEvicted(firstTriedAfter)
                ? new ApplyResult { Error = ApplyError.RequestIdForgotten }
                : null;
        }

        return first.Fingerprint != request.Fingerprint
            ? new ApplyResult { Error = ApplyError.RequestIdReused }
            : new ApplyResult
            {
                Error = first.Error,
                Revision = first.Revision,
                Deleted = first.Deleted,
                IsReplayed = true,
                Exceeded = first.Exceeded,
            };
    }

    /// <summary>The stored result for an id, whatever its command was; null if there is none.</summary>
    public static ApplyResult? Find(this SessionTable sessions, UInt128 id) =>
        sessions.TryGet(id, out var row) ? sessions.Replay(row) : null;
}
