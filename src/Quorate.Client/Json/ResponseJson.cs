using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Quorate.Client;

/// <summary>
/// JSON metadata for the types that the client's converters write, because an application's own serializer context may
/// not include those types.
/// </summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(GetAnswer))]
[JsonSerializable(typeof(PutAnswer))]
[JsonSerializable(typeof(DeleteAnswer))]
[JsonSerializable(typeof(TxnAnswer))]
[JsonSerializable(typeof(ConflictCountsJsonConverter.Count[]))]
internal sealed partial class ResponseJson : JsonSerializerContext
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> Copies = [];

    /// <summary>Returns a type's JSON metadata, with the given options (such as the naming policy) applied.</summary>
    public static JsonTypeInfo Of(Type type, JsonSerializerOptions options) =>
        Copies.GetValue(options, static options => new(options) { TypeInfoResolver = Default }).GetTypeInfo(type);
}
