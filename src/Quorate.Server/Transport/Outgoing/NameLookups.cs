using System.Net;
using DnsClient;

namespace Quorate.Server;

/// <summary>The DNS lookups of a node. They block dedicated threads, never an I/O thread or the thread pool.</summary>
internal static class NameLookups
{
    private const int Rounds = 2;

    // How long a name server may take before the next one is queried as well.
    private static readonly TimeSpan NextServerDelay = TimeSpan.FromMilliseconds(500);
    private static readonly WorkerPool Threads = new("quorate-dns", threadsMax: 32);

    /// <summary>Resolves and dials host names. It remembers their addresses for when DNS is slow or down.</summary>
    public static Dialer Dialer { get; } = new();

    /// <summary>Like <see cref="Dialer"/>, for the calls of a member whose peer connections prefer IPv4.</summary>
    public static Dialer IPv4Dialer { get; } = new() { PrefersIPv4 = true };

    /// <summary>Asks the system's resolver, which also reads the hosts file, for the names of an address.</summary>
    public static async Task<string[]> ReverseAsync(IPAddress address, CancellationToken cancellationToken)
    {
        var entry = await RunAsync(() => Dns.GetHostEntry(address), cancellationToken);
        return [entry.HostName, .. entry.Aliases];
    }

    /// <summary>
    /// Queries name servers with staggered starts, so that a dead one does not hide the others. Returns the first
    /// response that has records, or else one without.
    /// </summary>
    /// <exception cref="DnsResponseException">No server responded.</exception>
    public static async Task<IDnsQueryResponse> QueryAsync(
        NameServer[] servers, DnsQuestion question, CancellationToken cancellationToken)
    {
        if (servers.Length == 0)
        {
            throw new DnsResponseException("no name server is configured");
        }

        for (var round = 1; ; round++)
        {
            using var race = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            var queries = servers.Select((server, at) => AskAsync(server, at * NextServerDelay, race.Token)).ToArray();
            Task<IDnsQueryResponse>? best = null;
            await foreach (var query in Task.WhenEach(queries))
            {
                best = query is { Exception: null, IsCanceled: false } && !race.IsCancellationRequested ? query : best;
                if (best is not null && (await best).Answers.Count > 0)
                {
                    await race.CancelAsync();
                }
            }

            if (best is not null || round == Rounds)
            {
                return await (best ?? queries[0]);
            }
        }

        async Task<IDnsQueryResponse> AskAsync(NameServer server, TimeSpan delay, CancellationToken token)
        {
            await Task.Delay(delay, token);

            // Use the blocking query, because the library's asynchronous one would resume on an I/O thread.
            var options = new LookupClientOptions(server) { UseCache = false, Retries = 0 };
            return await RunAsync(() => new LookupClient(options).Query(question), token);
        }
    }

    private static async Task<T> RunAsync<T>(Func<T> lookUp, CancellationToken cancellationToken)
    {
        var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        var place = Threads.Queue(() =>
        {
            try
            {
                result.TrySetResult(lookUp());
            }
            catch (Exception fault)
            {
                result.TrySetException(fault);
            }
        });
        await using var cancellation = cancellationToken.Register(() =>
        {
            Threads.TryRemove(place);
            result.TrySetCanceled(cancellationToken);
        });
        return await result.Task;
    }
}
