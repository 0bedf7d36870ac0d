using System.Text.Json.Serialization;

namespace Quorate.Client;

/// <summary>The response to a get.</summary>
/// <param name="Header">The response header.</param>
/// <param name="KeyValues">The key-value pairs that were found.</param>
/// <param name="Count">The number of keys in the range, regardless of the limit and filters.</param>
/// <param name="More">Whether more keys matched than the limit allowed.</param>
public sealed record GetAnswer(AnswerHeader Header, IReadOnlyList<KeyValue> KeyValues, long Count, bool More)
    : Answer(Header)
{
    /// <summary>Gets the first key-value pair that was found, or <see langword="null"/> if there is none.</summary>
    [JsonIgnore]
    public KeyValue? First => KeyValues.Count > 0 ? KeyValues[0] : null;
}
