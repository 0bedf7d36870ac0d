using System.Text.RegularExpressions;
using Quorate.Cli.Text;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>Names the format of a file that could not be read, if it is one that <c>import</c> does not know.</summary>
internal static partial class ForeignFormats
{
    public const string StoreWhole = "store the whole file in one key with `quorate put KEY < FILE`";

    private const int SampleChars = 64 * 1024;

    /// <summary>Returns null if neither the name nor the start of the file shows such a format.</summary>
    public static string? Identify(Stream file, string name)
    {
        using var text = TextEncoding.Open(file);
        var buffer = new char[SampleChars];
        var sample = new string(buffer, 0, text.ReadBlock(buffer));
        return Path.GetExtension(name).ToLowerInvariant() switch
        {
            ".toml" => "TOML",
            ".hcl" or ".tf" or ".tfvars" or ".nomad" => "HCL",
            ".hocon" => "HOCON",
            ".plist" => "a property list",
            ".reg" => "a Windows registry file",
            ".ini" when Section().IsMatch(sample) => "INI with sections",
            _ when Section().IsMatch(sample) && Assignment().IsMatch(sample) => "TOML or INI with sections",
            _ when Block().IsMatch(sample) => "a file with blocks, such as HCL or an nginx configuration",
            _ when DotNetConfiguration().IsMatch(sample) => "an XML configuration file",
            _ => null,
        };
    }

    /// <summary>Whether a line starts a section of TOML or INI.</summary>
    public static bool IsSection(string line) => Section().IsMatch(line);

    // Unlike a JSON array, a name starts with neither a quote nor a digit. An indented one may be text in a YAML value.
    [GeneratedRegex(@"^\uFEFF?\[\[?[ \t]*[\p{L}_.*$/][^\[\]\r\n]*\]\]?[ \t]*([#;].*)?\r?$", RegexOptions.Multiline)]
    private static partial Regex Section();

    [GeneratedRegex(@"^[ \t]*\w[^=:\r\n]*[=:]", RegexOptions.Multiline)]
    private static partial Regex Assignment();

    [GeneratedRegex("""^[a-z_]+([ \t]+[\w"./-]+)*[ \t]*\{[ \t]*\r?$""", RegexOptions.Multiline)]
    private static partial Regex Block();

    [GeneratedRegex(@"^[ \t\uFEFF]*<(configuration|appSettings)[\s>]", RegexOptions.Multiline)]
    private static partial Regex DotNetConfiguration();
}
