using Grpc.Core;
using Quorate.Protocol;

namespace Quorate.Client.Calls.Sync;

/// <summary>
/// Reads the member list at every <see cref="QuorateClientOptions.AutoSyncInterval"/>, and adds one working address of
/// each voter to the client's endpoints.
/// </summary>
internal sealed class MemberSync(EndpointPool endpoints, QuorateClientOptions options) : IAsyncDisposable
{
    // A client that starts before its cluster does not wait for a whole interval.
    private static readonly TimeSpan RetryDelayMax = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _disposed = new();
    private readonly LearnedEndpoints _learned = new(endpoints, options);
    private Task _running = Task.CompletedTask;
    private string? _reported;

    /// <summary>Starts the background task, if the options ask for it and the client uses the network.</summary>
    public void Start()
    {
        if (options.AutoSyncInterval > TimeSpan.Zero && endpoints.Current.Address is not null)
        {
            _running = endpoints.Supervisor.RunAsync("member sync", RunAsync, _disposed.Token);
        }
    }

    /// <summary>Stops the background task. The endpoints stay open for the other parts of the client.</summary>
    public async ValueTask DisposeAsync()
    {
        await _disposed.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
    }

    public void CloseConnections() => _learned.Dispose();

    private async Task RunAsync()
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (true)
        {
            var isClusterAvailable = await SyncAsync().ConfigureAwait(false);
            var retriesEarly = !isClusterAvailable && RetryDelayMax < options.AutoSyncInterval;
            await Task.Delay(retriesEarly ? RetryDelayMax : options.AutoSyncInterval, _disposed.Token)
                .ConfigureAwait(false);
        }
    }

    // The configured endpoints come first, so they decide which cluster is the client's. Returns false if no endpoint
    // is available.
    private async Task<bool> SyncAsync()
    {
        foreach (var source in endpoints.All)
        {
            // A member that is cut off may still list removed members, so this read is linearizable.
            var (list, fault) = await ListAsync(source, isLinearizable: true).ConfigureAwait(false);
            if (fault is null)
            {
                await LearnAsync(list!, source).ConfigureAwait(false);
                return true;
            }

            if (!ReconnectSchedule.IsMemberUnavailable(fault))
            {
                if (IsNews(fault.Message))
                {
                    endpoints.Logger.MemberListRejected(source.Name, fault.Message);
                }

                return true;
            }
        }

        return false;
    }

    private async Task LearnAsync(MemberListResponse list, Endpoint source)
    {
        var voters = list.Members.Where(static member => !member.IsLearner).ToList();

        // The configured address already leads to a sole voter. And all single nodes with the default settings of etcd
        // share one cluster id, so the check could not tell them apart.
        var isSoleVoterKnown = voters.Count == 1 && endpoints.IsConfigured(source.Address!);
        var candidates = isSoleVoterKnown ? [] : voters.ConvertAll(CandidatesOf);
        var learned = _learned.Update(list.Header.ClusterId, [.. candidates.SelectMany(static all => all)]);
        var choosing = candidates.Select(own => ChooseAsync(own.Select(address => learned[address]), source));
        var choices = await Task.WhenAll(choosing).ConfigureAwait(false);
        endpoints.SetLearned([.. choices.Select(static choice => choice.Working).OfType<Endpoint>().Distinct()]);

        var used = string.Join(", ", endpoints.All.Select(static endpoint => endpoint.Name));
        var problems = string.Join("; ", choices.SelectMany(static choice => choice.Problems).Distinct());
        if (IsNews(used + problems))
        {
            endpoints.Logger.MembersSynced(used, problems.Length > 0 ? problems : "none");
        }
    }

    // The addresses of a member that the client may use; none if the member is already configured.
    private EndpointAddress[] CandidatesOf(Member member)
    {
        EndpointAddress[] addresses =
        [
            .. member.ClientURLs.Select(static url => EndpointAddress.TryParse(url, defaultsToTls: false, out _))
                .OfType<EndpointAddress>(),
        ];

        // The path of a Unix socket has a meaning only on the member's own machine.
        return addresses.Any(endpoints.IsConfigured)
            ? []
            : Array.FindAll(addresses, static address => address.SocketPath is null);
    }

    // Returns the first address that responds, and what is wrong with those before it. The probe needs no leader, so an
    // election removes no endpoint. The source of the list is always kept, because the next sync may need it.
    private async Task<(Endpoint? Working, List<string> Problems)> ChooseAsync(
        IEnumerable<Endpoint> candidates, Endpoint source)
    {
        List<string> problems = [];
        foreach (var endpoint in candidates)
        {
            if (endpoints.IsLessSecure(endpoint.Address!))
            {
                problems.Add($"{endpoint.Name} (it does not use TLS)");
                continue;
            }

            var (_, fault) = await ListAsync(endpoint, isLinearizable: false).ConfigureAwait(false);
            if (fault is null || endpoint == source)
            {
                return (endpoint, problems);
            }

            problems.Add($"{endpoint.Name} ({(fault.Message.Length > 0 ? fault.Message : "timed out")})");
        }

        return (null, problems);
    }

    private async Task<(MemberListResponse? List, CallFault? Fault)> ListAsync(Endpoint endpoint, bool isLinearizable)
    {
        var request = new MemberListRequest { Linearizable = isLinearizable };
        var headers = isLinearizable ? Caller.LeaderNeeded : Metadata.Empty;
        var limits = new CallOptions(headers, DateTime.UtcNow + options.CallTimeout, _disposed.Token);
        try
        {
            var listing = endpoint.Session is { } session
                ? Caller.AskLoggedInAsync(endpoint, session, RequestAsync, limits)
                : RequestAsync();
            return (await listing.ConfigureAwait(false), null);
        }
        catch (RpcException cause)
        {
            _disposed.Token.ThrowIfCancellationRequested();
            return (null, CallFault.Of(cause));
        }

        Task<MemberListResponse> RequestAsync() => endpoint.Cluster.MemberListAsync(request, limits).ResponseAsync;
    }

    // Whether a result differs from that of the previous sync, and is therefore worth logging.
    private bool IsNews(string result) => Interlocked.Exchange(ref _reported, result) != result;
}
