using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Quorate.Client;

namespace Quorate.Orleans;

/// <summary>A provider's access to the keys of one Orleans service.</summary>
/// <remarks>
/// A write with an unknown outcome fails, and this class does not resend it. Even if the resent write succeeded, the
/// original could still arrive after a later delete and recreate the key. Only the Quorate client can resend safely,
/// because its write ID identifies the duplicate.
/// </remarks>
internal sealed class ProviderStore(
    IQuorateClient configured, NamedConnection? connection, string prefix, TimeSpan startupTimeout, ILogger logger)
{
    private static readonly TimeSpan StartupRetryDelay = TimeSpan.FromMilliseconds(500);

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        Converters = { new JsonStringEnumConverter() },
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    /// <summary>The prefix of the service's keys. It ends with a slash.</summary>
    public string Prefix => prefix;

    public Supervisor Supervisor => LeaseClient.SupervisorOf(configured.Lease);

    public ILogger Logger => logger;

    public static ProviderStore Create(IServiceProvider services, QuorateProviderOptions options) => new(
        services.GetQuorateClient(options.ClientKey),
        options.ClientKey is { } key ? services.GetKeyedService<NamedConnection>(key) : null,
        ProviderKeys.ServicePrefixOf(services, options),
        services.GetRequiredService<IOptions<ClusterMembershipOptions>>().Value.MaxJoinAttemptTime,
        services.GetRequiredService<ILoggerFactory>().CreateLogger(OrleansLog.Category));

    public static Op PutJson<T>(string key, T value) =>
        new Op.Put(key, JsonSerializer.SerializeToUtf8Bytes(value, Json));

    public static T ReadJson<T>(KeyValue stored)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(stored.Value.Span, Json) ?? throw new JsonException("It is null.");
        }
        catch (JsonException error)
        {
            throw new OrleansException($"The Quorate key '{stored.Key}' has an invalid value. {error.Message}");
        }
    }

    /// <summary>Returns the client that has the provider's keys.</summary>
    /// <exception cref="QuorateException">The cluster had to be read, which failed.</exception>
    public Task<IQuorateClient> FindClientAsync(CancellationToken cancellationToken) =>
        connection?.ChooseClientAsync(cancellationToken) ?? Task.FromResult(configured);

    /// <summary>
    /// Waits until the cluster serves reads. If its nodes are embedded in the Orleans silos, it has no quorum until
    /// enough other silos have started.
    /// </summary>
    public Task WaitUntilAvailableAsync(CancellationToken cancellationToken) =>
        TranslateErrorsAsync(ProbeAsync(cancellationToken));

    public Task<GetAnswer> GetAsync(KeyRange keys, CancellationToken cancellationToken) =>
        GetAsync(keys, options: null, cancellationToken);

    public Task<GetAnswer> GetAsync(KeyRange keys, GetOptions? options, CancellationToken cancellationToken) =>
        TranslateErrorsAsync(CallAsync(kv => kv.GetAsync(keys, options, cancellationToken), cancellationToken));

    /// <summary>Applies the writes atomically. Returns their ETag, or null if a condition did not hold.</summary>
    public async Task<string?> TryWriteAsync(Compare[] conditions, Op[] writes, CancellationToken cancellationToken)
    {
        var txn = new Txn { If = conditions, Then = writes };
        var call = CallAsync(kv => kv.TxnAsync(txn, cancellationToken), cancellationToken);
        var response = await TranslateErrorsAsync(call).ConfigureAwait(false);
        return response.Succeeded ? ETag.Of(response.Header.Revision) : null;
    }

    public Task DeletePrefixAsync(string keyPrefix, CancellationToken cancellationToken) => TranslateErrorsAsync(
        CallAsync(
            kv => kv.DeleteAsync(KeyRange.Prefix(keyPrefix), options: null, cancellationToken), cancellationToken));

    // Replaces the Quorate client's exceptions. Orleans sends exceptions to a grain's caller, but cannot serialize
    // these, even as inner exceptions.
    private static async Task<T> TranslateErrorsAsync<T>(Task<T> call)
    {
        try
        {
            return await call.ConfigureAwait(false);
        }
        catch (QuorateException error)
        {
            throw new OrleansException($"A Quorate request failed ({error.Reason}): {error.Message}");
        }
    }

    private async Task<T> CallAsync<T>(Func<IKvClient, Task<T>> call, CancellationToken cancellationToken)
    {
        var client = await FindClientAsync(cancellationToken).ConfigureAwait(false);
        return await call(client.Kv).ConfigureAwait(false);
    }

    private async Task<GetAnswer> ProbeAsync(CancellationToken cancellationToken)
    {
        var startedAt = TimeProvider.System.GetTimestamp();
        while (true)
        {
            try
            {
                var client = await FindClientAsync(cancellationToken).ConfigureAwait(false);
                return await client.Kv.GetAsync(prefix, options: null, cancellationToken).ConfigureAwait(false);
            }
            catch (QuorateException error) when (TimeProvider.System.GetElapsedTime(startedAt) < startupTimeout
                && error.Reason is QuorateErrorReason.NoLeader or QuorateErrorReason.Unreachable
                    or QuorateErrorReason.Timeout or QuorateErrorReason.TooManyRequests)
            {
                logger.WaitingForCluster(error.Message);
                await Task.Delay(StartupRetryDelay, cancellationToken).ConfigureAwait(false);
            }
        }
    }
}
