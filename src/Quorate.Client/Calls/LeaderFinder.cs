using System.Diagnostics;
using Grpc.Core;
using Quorate.Protocol;

namespace Quorate.Client.Calls;

/// <summary>
/// Finds the endpoint of the leader. Each term may have another one, and every answer names its term: a new one that
/// stays is worth a question to each member. So is an endpoint that had to be left.
/// </summary>
internal sealed class LeaderFinder(EndpointPool endpoints, QuorateClientOptions options) : IAsyncDisposable
{
    // A program that asks a few things and ends need not know.
    private const int AnswersBefore = 32;

    private readonly CancellationTokenSource _ends = new();
    private Task _finding = Task.CompletedTask;
    private ulong _settledTerm;
    private int _settledMoves;
    private int _answers;

    /// <summary>A member has answered in this term.</summary>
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
        // The search is not part of the call that has triggered it.
        Activity.Current = null;

        // Saving a hop is no reason to leave TLS.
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
            // It is not the one to go to.
            return false;
        }
    }
}
