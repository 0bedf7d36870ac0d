using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Quorate.Client;

namespace Quorate.Orleans;

/// <summary>
/// Chooses the client of all providers that name one connection, if its key prefix is not in its connection string.
/// </summary>
/// <remarks>
/// Release 0.2.0 ignored such a prefix, so an application may have its keys outside it. The application stays with
/// those keys for as long as it has none under the prefix. Old and new silos therefore form one cluster, and none
/// starts with empty state.
/// </remarks>
/// <param name="services">The container.</param>
/// <param name="clientKey">The service key of the connection's client.</param>
internal sealed class NamedConnection(IServiceProvider services, string clientKey) : IDisposable, IAsyncDisposable
{
    private static readonly GetOptions CountOnly = new() { CountOnly = true };

    private readonly IQuorateClient _prefixed = services.GetQuorateClient(clientKey);
    private IQuorateClient? _chosen;

    private QuorateClient? OwnClient => _chosen == _prefixed ? null : _chosen as QuorateClient;

    private IEnumerable<ProviderKeys> Keys =>
        services.GetServices<ProviderKeys>().Where(keys => clientKey.Equals(keys.Options.ClientKey));

    /// <summary>Returns the same client to every caller.</summary>
    /// <exception cref="QuorateException">The cluster could not be read. A later call tries again.</exception>
    public async Task<IQuorateClient> ChooseClientAsync(CancellationToken cancellationToken)
    {
        if (Volatile.Read(ref _chosen) is { } chosen)
        {
            return chosen;
        }

        var options = LeaseClient.OptionsOf(_prefixed.Lease);
        if (options.Prefix.IsEmpty)
        {
            return _chosen = _prefixed;
        }

        var unprefixed = new QuorateClient(options with { Prefix = Bytes.Empty });
        try
        {
            // The keys under the prefix are counted last, so that they include those of a silo that has just chosen it.
            var outside = await CountAsync(unprefixed, cancellationToken).ConfigureAwait(false);
            var inside = await CountAsync(_prefixed, cancellationToken).ConfigureAwait(false);
            var client = outside > 0 && inside == 0 ? unprefixed : _prefixed;
            if (Interlocked.CompareExchange(ref _chosen, client, null) is null && outside > 0)
            {
                Report(outside, options);
            }

            return _chosen;
        }
        finally
        {
            if (_chosen != unprefixed)
            {
                await unprefixed.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    public void Dispose() => OwnClient?.Dispose();

    public ValueTask DisposeAsync() => OwnClient?.DisposeAsync() ?? default;

    private async Task<long> CountAsync(IQuorateClient client, CancellationToken cancellationToken)
    {
        var count = 0L;
        foreach (var prefix in Keys.Select(static keys => keys.Prefix).Distinct())
        {
            try
            {
                var found = await client.Kv.GetAsync(KeyRange.Prefix(prefix), CountOnly, cancellationToken)
                    .ConfigureAwait(false);
                count += found.Count;
            }
            catch (QuorateException error) when (error.Reason == QuorateErrorReason.PermissionDenied)
            {
                // Keys that the application may not read are not its own.
            }
        }

        return count;
    }

    private void Report(long count, QuorateClientOptions options)
    {
        var logger = services.GetRequiredService<ILoggerFactory>().CreateLogger(OrleansLog.Category);
        var prefix = options.Prefix.ToString();
        string[] roots = [.. Keys.Select(static keys => keys.ServicePrefix).Distinct()];
        if (_chosen == _prefixed)
        {
            logger.UnprefixedKeysIgnored(count, string.Join(", ", roots), prefix, clientKey);
            return;
        }

        var commands = roots.Select(root => $"quorate cp --prefix --in-parts {Quote(root)} {Quote(prefix + root)}");
        logger.UnprefixedKeysUsed(
            count, string.Join(", ", roots), prefix, options.PrefixOrigin, string.Join(" and ", commands), clientKey);
    }

    private static string Quote(string key) =>
        key.All(static character => char.IsAsciiLetterOrDigit(character) || "/._-".Contains(character))
            ? key
            : $"'{key.Replace("'", @"'\''")}'";
}
