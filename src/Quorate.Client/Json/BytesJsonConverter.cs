using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;

namespace Quorate.Client;

/// <summary>
/// Converts <see cref="Bytes"/> to a JSON string if they are valid UTF-8, and otherwise to <c>{"base64": "..."}</c>.
/// It is applied automatically.
/// </summary>
public sealed class BytesJsonConverter : JsonConverter<Bytes>
{
    private const string Base64 = "base64";

    /// <inheritdoc/>
    public override Bytes Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (reader.TokenType == JsonTokenType.String)
        {
            return reader.GetString()!;
        }

        return reader.TokenType == JsonTokenType.StartObject
            && reader.Read() && reader.TokenType == JsonTokenType.PropertyName && reader.ValueTextEquals(Base64)
            && reader.Read() && reader.TokenType == JsonTokenType.String && reader.TryGetBytesFromBase64(out var bytes)
            && reader.Read() && reader.TokenType == JsonTokenType.EndObject
                ? bytes
                : throw new JsonException("""A key or value must be a string or {"base64": "..."}.""");
    }

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, Bytes value, JsonSerializerOptions options)
    {
        if (Utf8.IsValid(value.Span))
        {
            writer.WriteStringValue(value.Span);
            return;
        }

        writer.WriteStartObject();
        writer.WriteBase64String(Base64, value.Span);
        writer.WriteEndObject();
    }

    /// <inheritdoc/>
    public override Bytes ReadAsPropertyName(
        ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetString()!;

    /// <inheritdoc/>
    public override void WriteAsPropertyName(Utf8JsonWriter writer, Bytes value, JsonSerializerOptions options) =>
        writer.WritePropertyName(Utf8.IsValid(value.Span)
            ? value.Span
            : throw new JsonException("A key that is not UTF-8 cannot be a JSON property name. Serialize a list."));
}
