using System.Text.RegularExpressions;
using Quorate.Cli.Common;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>Writes <c>.env</c> files.</summary>
internal static partial class EnvWriter
{
    /// <summary>Quotes every value, so that a shell that sources the file expands nothing.</summary>
    public static void Write(List<ExportedSetting> settings, Stream file)
    {
        if (settings.Find(setting => !Variable().IsMatch(setting.Name)).Name is { } invalid)
        {
            throw new CommandException(
                $"\"{TablePrinter.Printable(invalid)}\" is not a valid variable name; use a longer --prefix or another "
                + "format");
        }

        using var text = new StreamWriter(file, leaveOpen: true);
        foreach (var (name, value) in settings.Select(setting => (setting.Name, setting.Text)))
        {
            text.Write(value.AsSpan().ContainsAny('\'', '\r')
                ? $"{name}=\"{Special().Replace(value, @"\$0").Replace("\r", @"\r")}\"\n"
                : $"{name}='{value}'\n");
        }
    }

    [GeneratedRegex("""[\\"$`]""")]
    private static partial Regex Special();

    [GeneratedRegex(@"\A[A-Za-z_][A-Za-z0-9_]*\z")]
    private static partial Regex Variable();
}
