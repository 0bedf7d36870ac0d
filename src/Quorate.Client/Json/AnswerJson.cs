using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Quorate.Client;

/// <summary>Metadata for the types that the converters write, which a user's serializer context may not list.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(GetAnswer))]
[JsonSerializable(typeof(PutAnswer))]
[JsonSerializable(typeof(DeleteAnswer))]
[JsonSerializable(typeof(TxnAnswer))]
[JsonSerializable(typeof(ConflictCountsJsonConverter.Count[]))]
internal sealed partial class AnswerJson : JsonSerializerContext
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> Copies = [];

    /// <summary>Returns metadata that follows the caller's options, such as its naming policy.</summary>
    public static JsonTypeInfo Of(Type type, JsonSerializerOptions options) =>
        Copies.GetValue(options, static options => new(options) { TypeInfoResolver = Default }).GetTypeInfo(type);
}
