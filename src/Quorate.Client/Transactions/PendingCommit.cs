using System.Diagnostics;
using Grpc.Core;
using Quorate.Client.Calls;
using Quorate.Protocol.V1;

namespace Quorate.Client;

/// <summary>
/// A commit without a result yet. It tracks whether any attempt may have been applied, because the rejection of a later
/// attempt proves nothing about an earlier one.
/// </summary>
/// <param name="request">The commit, with its request id.</param>
/// <param name="remembered">How long the cluster remembers a request id.</param>
/// <param name="after">
/// A revision from before the first attempt. Retries include it, so that the server can tell whether it may have
/// forgotten the request id since then.
/// </param>
internal sealed class PendingCommit(CommitRequest request, TimeSpan remembered, long after)
{
    private long? _doubtSince;

    /// <summary>The revision that the transaction has read.</summary>
    public long BaseRevision => request.BaseRevision;

    /// <summary>Whether the commit may have been applied, or may still be.</summary>
    public bool IsInDoubt => _doubtSince is not null;

    /// <summary>
    /// Whether the commit can be resent without being applied twice. Once an attempt may have been applied, the cluster
    /// must still remember the request id. To allow for delays, only half of the id's lifetime is used.
    /// </summary>
    private bool MayBeRepeated => _doubtSince is not { } since || Stopwatch.GetElapsedTime(since) < remembered / 2;

    /// <summary>Makes one attempt.</summary>
    public async Task<CommitResponse> SendAsync(Endpoint endpoint, CallOptions call)
    {
        if (!MayBeRepeated)
        {
            throw new QuorateException(
                QuorateErrorReason.Timeout, "the commit cannot be retried, because its request id may have expired");
        }

        request.FirstTriedAfter = IsInDoubt ? Math.Max(1, after) : 0;
        var before = _doubtSince;
        _doubtSince ??= Stopwatch.GetTimestamp();
        try
        {
            return await endpoint.Transactions.CommitAsync(request, call).ResponseAsync.ConfigureAwait(false);
        }
        catch (RpcException cause) when (CallFault.Of(cause) is { IsNotDone: true } fault)
        {
            // This attempt was rejected, but an earlier one may have been applied, so any earlier doubt remains. The
            // exception is a rejection for exceeding a prefix policy's limit, which proves that no attempt succeeded.
            // After a success, the server would have returned the stored result instead.
            _doubtSince = fault.IsPrefixLimit ? null : before;
            throw;
        }
    }

    /// <summary>Creates the exception that tells the caller that the commit may or may not have been applied.</summary>
    public QuorateException ToUnknownOutcome(QuorateException last) => new(
        QuorateErrorReason.OutcomeUnknown,
        $"the transaction may or may not have been committed ({last.Message}); read the keys before retrying",
        last)
    {
        ServerMessage = last.ServerMessage,
        Endpoint = last.Endpoint,
    };
}
