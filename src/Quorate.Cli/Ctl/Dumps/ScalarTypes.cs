using System.Text.RegularExpressions;

namespace Quorate.Cli.Ctl.Dumps;

internal enum ScalarType
{
    String,
    Boolean,
    Number,
    Date,
}

/// <summary>How JSON and YAML parsers read text that has no quotes.</summary>
internal static partial class ScalarTypes
{
    /// <summary>The type that some parser of the format gives the text. YAML 1.1 and 1.2 both count.</summary>
    public static ScalarType TypeOf(this DumpFormat format, string text) => format switch
    {
        _ when text is "true" or "false" => ScalarType.Boolean,
        not DumpFormat.Yaml => JsonNumber().IsMatch(text) ? ScalarType.Number : ScalarType.String,
        _ when YamlBoolean().IsMatch(text) => ScalarType.Boolean,
        _ when YamlNumber().IsMatch(text) => ScalarType.Number,
        _ => YamlDate().IsMatch(text) ? ScalarType.Date : ScalarType.String,
    };

    /// <summary>Whether all parsers read the text as the same boolean, or as a number with the same digits.</summary>
    public static bool IsLiteral(this DumpFormat format, string text) =>
        Literal().IsMatch(text) || (format == DumpFormat.Yaml && text is "True" or "False" or "TRUE" or "FALSE");

    /// <summary>Whether the text is a word that all YAML parsers read as a string.</summary>
    public static bool IsWord(string text) => Word().IsMatch(text);

    // Only numbers that keep their digits in a double: not 007, 1.10, or an id of more than 15 digits.
    [GeneratedRegex(@"\A(true|false|(?!-0\z)-?(?=.{1,15}\z)(0|[1-9][0-9]*)(\.[0-9]*[1-9])?)\z")]
    private static partial Regex Literal();

    [GeneratedRegex(@"\A(?!(null|true|false|yes|no|on|off|y|n)\z)[a-z][a-z0-9_./-]*\z", RegexOptions.IgnoreCase)]
    private static partial Regex Word();

    [GeneratedRegex(@"\A-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][-+]?[0-9]+)?\z")]
    private static partial Regex JsonNumber();

    [GeneratedRegex(@"\A(True|TRUE|False|FALSE|[Yy](es)?|YES|[Nn]o?|NO|[Oo](n|ff)|ON|OFF)\z")]
    private static partial Regex YamlBoolean();

    [GeneratedRegex(
        """
        \A [-+]? ( (\.[0-9][0-9_]* | [0-9][0-9_]* (:[0-5]?[0-9])* (\.[0-9_]*)?) (e[-+]?[0-9]+)?
        | 0x[0-9a-f_]+ | 0[ob][0-7_]+ | \.inf | \.nan ) \z
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.IgnoreCase)]
    private static partial Regex YamlNumber();

    [GeneratedRegex(@"\A[0-9]{4}-[0-9]{1,2}-[0-9]{1,2}([Tt ][-+0-9:. Z]+)?\z")]
    private static partial Regex YamlDate();
}
