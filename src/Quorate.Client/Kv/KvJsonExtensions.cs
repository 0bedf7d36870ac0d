using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Quorate.Client;

/// <summary>Reads and writes JSON by reflection, for applications that are not trimmed.</summary>
/// <remarks>By default, property names are written as declared, and read without regard to case.</remarks>
[RequiresUnreferencedCode(Warning), RequiresDynamicCode(Warning)]
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in a required parameter.")]
public static class KvJsonExtensions
{
    private const string Warning = "With trimming or Native AOT, use the overload that takes a JsonTypeInfo.";

    private static readonly JsonSerializerOptions Defaults = new() { PropertyNameCaseInsensitive = true };

    /// <summary>Reads a JSON value.</summary>
    /// <typeparam name="T">The type of the value.</typeparam>
    /// <param name="kv">The key-value client.</param>
    /// <param name="key">The key.</param>
    /// <param name="serializerOptions">The JSON options.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The value, or <see langword="default"/> if the key does not exist.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    /// <exception cref="JsonException">The value is not valid JSON for the type.</exception>
    public static Task<T?> GetJsonAsync<T>(
        this IKvClient kv, Bytes key, JsonSerializerOptions serializerOptions,
        CancellationToken cancellationToken = default) =>
        kv.GetJsonAsync(key, TypeInfo<T>(serializerOptions), cancellationToken);

    /// <inheritdoc cref="GetJsonAsync{T}(IKvClient, Bytes, JsonSerializerOptions, CancellationToken)"/>
    public static Task<T?> GetJsonAsync<T>(
        this IKvClient kv, Bytes key, CancellationToken cancellationToken = default) =>
        kv.GetJsonAsync<T>(key, Defaults, cancellationToken);

    /// <summary>Writes a value as JSON.</summary>
    /// <typeparam name="T">The type of the value.</typeparam>
    /// <param name="kv">The key-value client.</param>
    /// <param name="key">The key.</param>
    /// <param name="value">The value to write.</param>
    /// <param name="serializerOptions">The JSON options.</param>
    /// <param name="options">The lease, TTL and other options of the put.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The response, with the revision of the write.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    public static Task<PutAnswer> PutJsonAsync<T>(
        this IKvClient kv, Bytes key, T value, JsonSerializerOptions serializerOptions, PutOptions? options = null,
        CancellationToken cancellationToken = default) =>
        kv.PutJsonAsync(key, value, TypeInfo<T>(serializerOptions), options, cancellationToken);

    /// <inheritdoc cref="PutJsonAsync{T}(IKvClient, Bytes, T, JsonSerializerOptions, PutOptions, CancellationToken)"/>
    public static Task<PutAnswer> PutJsonAsync<T>(
        this IKvClient kv, Bytes key, T value, PutOptions? options = null,
        CancellationToken cancellationToken = default) =>
        kv.PutJsonAsync(key, value, Defaults, options, cancellationToken);

    /// <summary>Atomically creates or updates a JSON value with a function.</summary>
    /// <typeparam name="T">The type of the value.</typeparam>
    /// <param name="kv">The key-value client.</param>
    /// <param name="key">The key.</param>
    /// <param name="update">Computes the new value from the current one, which is null for a missing key.</param>
    /// <param name="serializerOptions">The JSON options.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The value that was written.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    /// <exception cref="JsonException">The value is not valid JSON for the type.</exception>
    /// <remarks>
    /// The function runs again if another write comes first, for at most the call timeout. The key keeps its lease.
    /// </remarks>
    public static Task<T> UpdateJsonAsync<T>(
        this IKvClient kv, Bytes key, Func<T?, T> update, JsonSerializerOptions? serializerOptions = null,
        CancellationToken cancellationToken = default) =>
        kv.UpdateJsonAsync(key, update, TypeInfo<T>(serializerOptions ?? Defaults), cancellationToken);

    /// <summary>Deserializes a value from a range, a watch or a view.</summary>
    /// <typeparam name="T">The type of the value.</typeparam>
    /// <param name="keyValue">The key and its value.</param>
    /// <param name="serializerOptions">The JSON options.</param>
    /// <returns>The value.</returns>
    /// <exception cref="JsonException">The value is not valid JSON for the type.</exception>
    public static T? ReadJson<T>(this KeyValue keyValue, JsonSerializerOptions? serializerOptions = null) =>
        keyValue.ReadJson(TypeInfo<T>(serializerOptions ?? Defaults));

    private static JsonTypeInfo<T> TypeInfo<T>(JsonSerializerOptions serializerOptions)
    {
        ArgumentNullException.ThrowIfNull(serializerOptions);
        serializerOptions.MakeReadOnly(populateMissingResolver: true);
        return (JsonTypeInfo<T>)serializerOptions.GetTypeInfo(typeof(T));
    }
}
