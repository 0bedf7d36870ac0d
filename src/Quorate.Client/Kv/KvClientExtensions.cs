using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Quorate.Client;

/// <summary>Reads and writes strings, JSON and expiring keys.</summary>
public static class KvClientExtensions
{
    /// <summary>Reads a value as UTF-8. Returns <see langword="null"/> if the key does not exist.</summary>
    /// <param name="kv">The key-value client.</param>
    /// <param name="key">The key.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The text, or <see langword="null"/>.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    public static async Task<string?> GetStringAsync(
        this IKvClient kv, Bytes key, CancellationToken cancellationToken = default) =>
        (await kv.GetAsync(key, options: null, cancellationToken).ConfigureAwait(false)).First?.Value.ToString();

    /// <summary>Writes a value as UTF-8.</summary>
    /// <param name="kv">The key-value client.</param>
    /// <param name="key">The key.</param>
    /// <param name="value">The value to write.</param>
    /// <param name="options">The lease, TTL and other options of the put.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The revision of the write and, if requested, the previous value.</returns>
    /// <exception cref="QuorateException">
    /// The lease does not exist, the value is too large, the store is full, access is denied, or the cluster is
    /// unavailable. With <see cref="QuorateErrorReason.OutcomeUnknown"/>, the write may have been applied.
    /// </exception>
    public static Task<PutAnswer> PutStringAsync(
        this IKvClient kv, Bytes key, string value, PutOptions? options = null,
        CancellationToken cancellationToken = default) => kv.PutAsync(key, value, options, cancellationToken);

    /// <summary>Writes a key that expires. See <see cref="PutOptions.TimeToLive"/>.</summary>
    /// <param name="kv">The key-value client.</param>
    /// <param name="key">The key.</param>
    /// <param name="value">The value to write.</param>
    /// <param name="timeToLive">The time after which the key is deleted, rounded up to whole seconds.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The revision of the write.</returns>
    /// <exception cref="QuorateException">
    /// The lease does not exist, the value is too large, the store is full, access is denied, or the cluster is
    /// unavailable. With <see cref="QuorateErrorReason.OutcomeUnknown"/>, the write may have been applied.
    /// </exception>
    public static Task<PutAnswer> PutAsync(
        this IKvClient kv, Bytes key, Bytes value, TimeSpan timeToLive,
        CancellationToken cancellationToken = default) =>
        kv.PutAsync(key, value, new PutOptions { TimeToLive = timeToLive }, cancellationToken);

    /// <summary>Reads a JSON value. Returns <see langword="default"/> if the key does not exist.</summary>
    /// <typeparam name="T">The type of the value.</typeparam>
    /// <param name="kv">The key-value client.</param>
    /// <param name="key">The key.</param>
    /// <param name="typeInfo">The JSON metadata of the type.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The deserialized value.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    /// <exception cref="JsonException">The value is not valid JSON for the type.</exception>
    public static async Task<T?> GetJsonAsync<T>(
        this IKvClient kv, Bytes key, JsonTypeInfo<T> typeInfo, CancellationToken cancellationToken = default)
    {
        var response = await kv.GetAsync(key, options: null, cancellationToken).ConfigureAwait(false);
        return response.First is { } found ? found.ReadJson(typeInfo) : default;
    }

    /// <summary>Writes a value as JSON.</summary>
    /// <typeparam name="T">The type of the value.</typeparam>
    /// <param name="kv">The key-value client.</param>
    /// <param name="key">The key.</param>
    /// <param name="value">The value to write.</param>
    /// <param name="typeInfo">The JSON metadata of the type.</param>
    /// <param name="options">The lease, TTL and other options of the put.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The revision of the write and, if requested, the previous value.</returns>
    /// <exception cref="QuorateException">
    /// The lease does not exist, the value is too large, the store is full, access is denied, or the cluster is
    /// unavailable. With <see cref="QuorateErrorReason.OutcomeUnknown"/>, the write may have been applied.
    /// </exception>
    public static Task<PutAnswer> PutJsonAsync<T>(
        this IKvClient kv, Bytes key, T value, JsonTypeInfo<T> typeInfo, PutOptions? options = null,
        CancellationToken cancellationToken = default) =>
        kv.PutAsync(key, JsonSerializer.SerializeToUtf8Bytes(value, typeInfo), options, cancellationToken);

    /// <summary>Deserializes a value from a range, a watch or a view. A byte order mark is ignored.</summary>
    /// <typeparam name="T">The type of the value.</typeparam>
    /// <param name="keyValue">The key and its value.</param>
    /// <param name="typeInfo">The JSON metadata of the type.</param>
    /// <returns>The deserialized value.</returns>
    /// <exception cref="JsonException">The value is not valid JSON for the type.</exception>
    public static T? ReadJson<T>(this KeyValue keyValue, JsonTypeInfo<T> typeInfo)
    {
        var json = keyValue.Value.Span;
        try
        {
            return JsonSerializer.Deserialize(json is [0xEF, 0xBB, 0xBF, .. var rest] ? rest : json, typeInfo);
        }
        catch (JsonException error)
        {
            throw new JsonException(
                $"The value of '{keyValue.Key}' is not valid JSON for {typeof(T).Name}: {error.Message}",
                error.Path, error.LineNumber, error.BytePositionInLine, error);
        }
    }
}
