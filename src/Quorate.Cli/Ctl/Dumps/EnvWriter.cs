using System.Text;
using System.Text.RegularExpressions;
using Quorate.Cli.Errors;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>
/// Formats the entries of a <c>.env</c> file so that the dialect's program and <see cref="EnvReader"/> both read the
/// stored value. Without a dialect, it quotes values so that a shell that sources the file expands nothing.
/// </summary>
internal sealed partial class EnvWriter(EnvDialect? dialect, ExportNotes notes)
{
    private const int DockerLineBytesMax = (64 * 1024) - 2;
    private const string UseSeparator = "add --separator __ to write nested names as .NET reads them";

    /// <summary>Whether a value that needs no quotes in any dialect is written without them.</summary>
    public bool OmitsQuotes { get; init; }

    /// <summary>Whether a name has only the characters that most programs accept. A shell accepts fewer.</summary>
    public static bool IsDottedName(string name) => DottedName().IsMatch(name);

    /// <param name="setting">The setting.</param>
    /// <param name="isNameKnown">Whether the program is known to accept its name.</param>
    /// <exception cref="CommandException">The dialect cannot express the name or the value.</exception>
    public string Format(ExportedSetting setting, bool isNameKnown)
    {
        var (name, value) = (setting.Name, setting.Text);
        if (!isNameKnown)
        {
            ValidateName(name);
        }

        if (dialect is EnvDialect.Compose or EnvDialect.Shell && Reference().IsMatch(value))
        {
            notes.Warn("references such as ${NAME} are quoted, so they will not be expanded", name);
        }

        var written = dialect switch
        {
            _ when OmitsQuotes && dialect != EnvDialect.Docker && Harmless().IsMatch(value) => value,
            EnvDialect.Docker => value.AsSpan().ContainsAny('\n', '\r')
                || Encoding.UTF8.GetByteCount(name) + setting.Value.Length > DockerLineBytesMax ? null : value,
            EnvDialect.Compose => value.AsSpan().ContainsAny("'\\\r") ? DoubleQuoted(value, "\"$") : $"'{value}'",
            EnvDialect.Node => ForNode(value),
            EnvDialect.Python => ForPython(name, value),
            EnvDialect.Shell => ForShell(name, value),
            _ => ForAny(name, value),
        };
        return written is not null ? $"{name}={written}" : throw new CommandException(
            $"--dialect {$"{dialect}".ToLowerInvariant()} has no syntax for the value of {ExportNotes.Quote(name)}, "
            + dialect switch
            {
                EnvDialect.Docker => "which has a line break or exceeds 64 KiB",
                _ when value.EndsWith('\\') => "which needs quotes and ends with a backslash",
                _ => "which fits into none of its three kinds of quotes",
            }
            + "; use another format");
    }

    private static string DoubleQuoted(string value, string escaped) =>
        $"\"{escaped.Aggregate(value.Replace(@"\", @"\\"), (text, one) => text.Replace($"{one}", $@"\{one}"))}\""
            .Replace("\r", @"\r");

    // The dotenv package cannot escape a quote. Like python-dotenv, it misses a closing quote after a backslash.
    private static string? ForNode(string value) => (value.EndsWith('\\'), value.Contains('\r')) switch
    {
        (false, false) when !value.Contains('\'') => $"'{value}'",
        (false, false) when !value.Contains('`') => $"`{value}`",
        (false, _) when !value.Contains('"') && !value.Contains(@"\n") && !value.Contains(@"\r") =>
            $"\"{value.Replace("\r", @"\r")}\"",
        _ => NeedsQuotes().IsMatch(value) || value.Contains('#') ? null : value,
    };

    private string? ForPython(string name, string value)
    {
        if (Reference().IsMatch(value))
        {
            notes.Warn("python-dotenv expands ${...} even in quotes", name, "load the file with interpolate=False");
        }

        return value.EndsWith('\\') ? NeedsQuotes().IsMatch(value) ? null : value
            : value.AsSpan().ContainsAny("'\\\r") ? DoubleQuoted(value, "\"")
            : $"'{value}'";
    }

    private string ForShell(string name, string value)
    {
        if (value.Contains('\r'))
        {
            notes.Warn(@"carriage returns are written as $'\r', which dash may not decode", name, "use bash or zsh");
        }

        return $"'{value.Replace("'", @"'\''").Replace("\r", @"'$'\r''")}'";
    }

    private string ForAny(string name, string value)
    {
        const string Advice = "name the program that reads the file with --dialect";
        notes.Warn("values have quotes, which `docker run --env-file` does not remove", name: null, Advice);
        if (value.AsSpan().ContainsAny('\\', '\r') || Reference().IsMatch(value)
            || (value.Contains('\'') && value.AsSpan().ContainsAny("\"$`")))
        {
            notes.Warn(".env dialects may read these values differently", name, Advice);
        }

        return value.AsSpan().ContainsAny('\'', '\r') ? DoubleQuoted(value, "\"$`") : $"'{value}'";
    }

    private void ValidateName(string name)
    {
        var isValid = dialect switch
        {
            EnvDialect.Docker or EnvDialect.Python => AnyName().IsMatch(name),
            EnvDialect.Compose or EnvDialect.Node => IsDottedName(name),
            _ => Variable().IsMatch(name),
        };
        if (!isValid)
        {
            throw new CommandException($"{ExportNotes.Quote(name)} is not a valid variable name; " + (
                name.AsSpan().ContainsAny('/', ':') ? $"{UseSeparator}, or use a longer --prefix"
                : dialect is null && AnyName().IsMatch(name) ? "if the file is not for a shell, add --dialect"
                : "use a longer --prefix or another format"));
        }

        if (name.Contains('/'))
        {
            notes.Warn("variable names contain a slash", name, UseSeparator);
        }
    }

    [GeneratedRegex(@"\A[A-Za-z_][A-Za-z0-9_]*\z")]
    private static partial Regex Variable();

    [GeneratedRegex(@"\A[A-Za-z0-9_.-]+\z")]
    private static partial Regex DottedName();

    [GeneratedRegex(@"\A[\w./:-]+\z")]
    private static partial Regex AnyName();

    [GeneratedRegex(@"\A[A-Za-z0-9_./:@,+%-]*\z")]
    private static partial Regex Harmless();

    [GeneratedRegex("""\A['"`\s\uFEFF]|[\s\uFEFF]\z|\s#|[\r\n\u2028\u2029]""")]
    private static partial Regex NeedsQuotes();

    [GeneratedRegex(@"\$\{[^}:]*(:-[^}]*)?\}")]
    private static partial Regex Reference();
}
