using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Quorate.Client;

/// <summary>
/// Converts <see cref="ConflictsAnswer.Prefixes"/> to and from JSON. By default, its tuples would be serialized as
/// empty objects. The converter is applied automatically.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ConflictCountsJsonConverter : JsonConverter<IReadOnlyList<(Bytes Prefix, long Conflicts)>>
{
    /// <inheritdoc/>
    public override IReadOnlyList<(Bytes Prefix, long Conflicts)> Read(
        ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => Array.ConvertAll(
        (Count[])JsonSerializer.Deserialize(ref reader, ResponseJson.Of(typeof(Count[]), options))!,
        static count => (count.Prefix, count.Conflicts));

    /// <inheritdoc/>
    public override void Write(
        Utf8JsonWriter writer, IReadOnlyList<(Bytes Prefix, long Conflicts)> value, JsonSerializerOptions options) =>
        JsonSerializer.Serialize(
            writer,
            value.Select(static count => new Count(count.Prefix, count.Conflicts)).ToArray(),
            ResponseJson.Of(typeof(Count[]), options));

    internal readonly record struct Count(Bytes Prefix, long Conflicts);
}
