using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Quorate.Client;

/// <summary>Converts <see cref="TxnAnswer.Answers"/> without losing their types. It is applied automatically.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class TxnAnswersJsonConverter : JsonConverter<IReadOnlyList<Answer>>
{
    /// <inheritdoc/>
    public override IReadOnlyList<Answer> Read(
        ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        using var document = JsonDocument.ParseValue(ref reader);
        return document.RootElement is { ValueKind: JsonValueKind.Array } responses
            ? [.. responses.EnumerateArray()
                .Select(one => (Answer)one.Deserialize(ResponseJson.Of(TypeOf(one), options))!)]
            : throw new JsonException("The responses of a transaction must be an array.");

        // Infers a response's type from its JSON. Get, txn and delete responses each have a distinctive list property.
        // Anything else is a put response.
        Type TypeOf(JsonElement response) =>
            response.ValueKind != JsonValueKind.Object ? throw new JsonException("A response must be an object.")
            : HasList(response, nameof(GetAnswer.KeyValues), options) ? typeof(GetAnswer)
            : HasList(response, nameof(TxnAnswer.Answers), options) ? typeof(TxnAnswer)
            : HasList(response, nameof(DeleteAnswer.Previous), options) ? typeof(DeleteAnswer)
            : typeof(PutAnswer);
    }

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, IReadOnlyList<Answer> value, JsonSerializerOptions options)
    {
        writer.WriteStartArray();
        foreach (var response in value)
        {
            JsonSerializer.Serialize(writer, response, ResponseJson.Of(response.GetType(), options));
        }

        writer.WriteEndArray();
    }

    private static bool HasList(JsonElement response, string member, JsonSerializerOptions options)
    {
        var name = options.PropertyNamingPolicy?.ConvertName(member) ?? member;
        return response.EnumerateObject().Any(property => property.Value.ValueKind == JsonValueKind.Array
            && property.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
    }
}
