using Grpc.Core;
using Quorate.Protocol;

namespace Quorate.Client.Calls;

/// <summary>
/// Finds the leader's endpoint. It requests the status of each member after a failover or a change of the endpoints,
/// and when responses show a new term.
/// </summary>
internal sealed class LeaderFinder(EndpointPool endpoints, QuorateClientOptions options) : IAsyncDisposable
{
    // The search for the leader starts only after this many responses, so that a program that makes just a few calls
    // does not pay for it.
    private const int ResponsesBeforeSearch = 32;

    private readonly CancellationTokenSource _disposed = new();
    private Task _finding = Task.CompletedTask;
    private ulong _searchedTerm;
    private int _searchedChanges;
    private int _responses;

    /// <summary>Records the term of a response.</summary>
    public void OnResponse(ulong term)
    {
        var changes = endpoints.Changes;
        var isUnchangedSinceSearch =
            term == Volatile.Read(ref _searchedTerm) && changes == Volatile.Read(ref _searchedChanges);
        if (isUnchangedSinceSearch || endpoints.Count <= 1 || !options.PreferLeader)
        {
            return;
        }

        // Exactly one response reaches the threshold, so only one search runs. It resets the count when it ends.
        var responses = Interlocked.Increment(ref _responses);
        if (responses == ResponsesBeforeSearch)
        {
            _finding = endpoints.Supervisor.RunAsync(
                "leader discovery", () => FindAsync(term, changes), _disposed.Token);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _disposed.CancelAsync().ConfigureAwait(false);
        await _finding.ConfigureAwait(false);
    }

    private async Task FindAsync(ulong term, int changes)
    {
        // Never move from a TLS endpoint to a plaintext one just to reach the leader directly.
        var current = endpoints.Current;
        var candidates = endpoints.All.Where(other => !other.IsStalled && !current.IsDowngradeTo(other.Address));

        // Ask all members at once, so that a distant one has time to respond and a silent one delays nothing.
        var checks = candidates.Select(candidate => CheckAsync(candidate, term));
        await foreach (var check in Task.WhenEach(checks).ConfigureAwait(false))
        {
            if (await check.ConfigureAwait(false) is { } endpoint)
            {
                endpoints.Prefer(endpoint);
                endpoints.Logger.LeaderFound(endpoint.Name, term);
                break;
            }
        }

        Volatile.Write(ref _searchedTerm, term);
        Volatile.Write(ref _searchedChanges, changes);
        Volatile.Write(ref _responses, 0);
    }

    // Returns the endpoint if it is the leader in this term or a later one.
    private async Task<Endpoint?> CheckAsync(Endpoint endpoint, ulong term)
    {
        try
        {
            var limits = new CallOptions(
                deadline: DateTime.UtcNow + options.CallTimeout, cancellationToken: _disposed.Token);
            var status = await endpoint.Maintenance.StatusAsync(new StatusRequest(), limits)
                .ResponseAsync.ConfigureAwait(false);
            return status.Header.MemberId == status.Leader && status.RaftTerm >= term ? endpoint : null;
        }
        catch (RpcException)
        {
            // If the status call fails, assume that this endpoint is not the leader.
            return null;
        }
    }
}
