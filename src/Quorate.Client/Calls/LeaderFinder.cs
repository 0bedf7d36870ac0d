using System.Diagnostics;
using Grpc.Core;
using Quorate.Protocol;

namespace Quorate.Client.Calls;

/// <summary>
/// Finds the leader's endpoint. It requests the status of each member after a failover, and when responses show a new
/// term.
/// </summary>
internal sealed class LeaderFinder(EndpointPool endpoints, QuorateClientOptions options) : IAsyncDisposable
{
    // The search for the leader starts only after this many responses, so that a program that makes just a few calls
    // does not pay for it.
    private const int AnswersBefore = 32;

    private readonly CancellationTokenSource _ends = new();
    private Task _finding = Task.CompletedTask;
    private ulong _settledTerm;
    private int _settledMoves;
    private int _answers;

    /// <summary>Records the term of a response.</summary>
    public void Heard(ulong term)
    {
        var moves = endpoints.Moves;
        if ((term != Volatile.Read(ref _settledTerm) || moves != Volatile.Read(ref _settledMoves))
            && endpoints.Count > 1 && options.PreferLeader
            && Interlocked.Increment(ref _answers) == AnswersBefore)
        {
            _finding = FindAsync(term, moves);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _ends.CancelAsync().ConfigureAwait(false);
        await _finding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ends.Dispose();
    }

    private async Task FindAsync(ulong term, int moves)
    {
        // Keep the search out of the trace of the call that triggered it.
        Activity.Current = null;

        // Never move from a TLS endpoint to a plaintext one just to reach the leader directly.
        var current = endpoints.Current;
        var candidates = endpoints.All.Where(other => !other.IsStalled && !current.IsDowngradeTo(other.Address));
        foreach (var endpoint in candidates)
        {
            if (await LeadsAsync(endpoint).ConfigureAwait(false))
            {
                endpoints.Prefer(endpoint);
                endpoints.Logger.LeaderFound(endpoint.Name, term);
                break;
            }
        }

        Volatile.Write(ref _settledTerm, term);
        Volatile.Write(ref _settledMoves, moves);
        Volatile.Write(ref _answers, 0);
    }

    private async Task<bool> LeadsAsync(Endpoint endpoint)
    {
        try
        {
            var limits = new CallOptions(
                deadline: DateTime.UtcNow + options.ConnectTimeout, cancellationToken: _ends.Token);
            var status = await endpoint.Maintenance.StatusAsync(new StatusRequest(), limits)
                .ResponseAsync.ConfigureAwait(false);
            return status.Header.MemberId == status.Leader;
        }
        catch (RpcException)
        {
            // If the status call fails, assume that this endpoint is not the leader.
            return false;
        }
    }
}
