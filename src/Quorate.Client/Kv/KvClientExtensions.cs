using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Quorate.Client;

/// <summary>Reads and writes strings, JSON and expiring keys.</summary>
public static class KvClientExtensions
{
    /// <summary>Reads a value as UTF-8. Returns <see langword="null"/> if the key does not exist.</summary>
    public static async Task<string?> GetStringAsync(
        this IKvClient kv, Bytes key, CancellationToken cancellationToken = default) =>
        (await kv.GetAsync(key, options: null, cancellationToken).ConfigureAwait(false)).First?.Value.ToString();

    /// <summary>Writes a value as UTF-8.</summary>
    public static Task<PutAnswer> PutStringAsync(
        this IKvClient kv, Bytes key, string value, PutOptions? options = null,
        CancellationToken cancellationToken = default) => kv.PutAsync(key, value, options, cancellationToken);

    /// <summary>Writes a key that expires. See <see cref="PutOptions.TimeToLive"/>.</summary>
    public static Task<PutAnswer> PutAsync(
        this IKvClient kv, Bytes key, Bytes value, TimeSpan timeToLive,
        CancellationToken cancellationToken = default) =>
        kv.PutAsync(key, value, new PutOptions { TimeToLive = timeToLive }, cancellationToken);

    /// <summary>Reads a JSON value. Returns <see langword="default"/> if the key does not exist.</summary>
    /// <exception cref="JsonException">The value is not valid JSON for the type.</exception>
    public static async Task<T?> GetJsonAsync<T>(
        this IKvClient kv, Bytes key, JsonTypeInfo<T> typeInfo, CancellationToken cancellationToken = default) =>
        (await kv.GetAsync(key, options: null, cancellationToken).ConfigureAwait(false)).First is { } found
            ? found.ReadJson(typeInfo)
            : default;

    /// <summary>Writes a value as JSON.</summary>
    public static Task<PutAnswer> PutJsonAsync<T>(
        this IKvClient kv, Bytes key, T value, JsonTypeInfo<T> typeInfo, PutOptions? options = null,
        CancellationToken cancellationToken = default) =>
        kv.PutAsync(key, JsonSerializer.SerializeToUtf8Bytes(value, typeInfo), options, cancellationToken);

    /// <summary>Deserializes a value from a range, a watch or a view. A byte order mark is ignored.</summary>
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
