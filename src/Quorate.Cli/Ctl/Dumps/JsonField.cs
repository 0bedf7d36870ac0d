using System.Buffers.Text;
using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>
/// A JSON property's name and the first token of its value. The name is normalized to lower case, without underscores.
/// </summary>
internal sealed record JsonField(string Name, JsonTokenType Type, byte[] Value, long Line)
{
    /// <summary>The name as the file has it.</summary>
    private string Written { get; init; } = Name;

    public bool IsBase64 => Type == JsonTokenType.String && Base64.IsValid(Value);

    public bool IsPaddedBase64 => Value is [.., (byte)'='] && IsBase64;

    /// <summary>The value as an integer, which the JSON gateway puts in quotes; null if it is not one.</summary>
    public Int128? Integer =>
        Int128.TryParse(Value, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <summary>Reads the next property; null at the end of the object.</summary>
    public static JsonField? Read(JsonTokens json)
    {
        if (json.Read() != JsonTokenType.PropertyName)
        {
            return null;
        }

        var name = Encoding.UTF8.GetString(json.Value);
        return new(name.Replace("_", "").ToLowerInvariant(), json.Read(), json.Value, json.Line) { Written = name };
    }

    public byte[] AsText() =>
        Type is JsonTokenType.String or JsonTokenType.Number or JsonTokenType.True or JsonTokenType.False
            ? Value
            : throw new InvalidDataException($"line {Line}: {this} must be a string, a number or a boolean");

    public byte[] FromBase64(string advice = "") => IsBase64
        ? Convert.FromBase64String(Encoding.ASCII.GetString(Value))
        : throw new InvalidDataException($"line {Line}: {this} is not base64{advice}");

    public override string ToString() => $"\"{Written}\"";
}
