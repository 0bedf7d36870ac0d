using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Quorate.Client;

/// <summary>
/// Converts a <see cref="HistoryPoint"/> to and from its text. The converter is public so that source-generated
/// serializers can use it.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class HistoryPointJsonConverter : JsonConverter<HistoryPoint>
{
    /// <inheritdoc/>
    public override HistoryPoint Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        HistoryPoint.TryParse(reader.GetString(), out var point) ? point : throw new JsonException();

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, HistoryPoint value, JsonSerializerOptions options)
    {
        ArgumentNullException.ThrowIfNull(writer);
        writer.WriteStringValue(value.ToString());
    }
}
