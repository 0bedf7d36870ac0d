namespace Quorate.Server;

/// <summary>Parses booleans in the spellings of Go's flags and of YAML 1.1, in any case.</summary>
internal static class BoolText
{
    /// <summary>Null if the text is not a boolean.</summary>
    public static bool? Parse(string text) => text.Trim().ToUpperInvariant() switch
    {
        "TRUE" or "T" or "YES" or "Y" or "ON" or "1" => true,
        "FALSE" or "F" or "NO" or "N" or "OFF" or "0" => false,
        _ => null,
    };
}
