using System.Text;
using System.Text.RegularExpressions;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>The programs whose <c>.env</c> syntax can be selected.</summary>
internal enum EnvDialect
{
    Compose,
    Docker,
    Node,
    Python,
    Shell,
}

/// <summary>
/// Reads a <c>.env</c> file. Without a dialect, it accepts the syntax that most programs share and all that
/// <see cref="EnvWriter"/> writes, and rejects the rest. It never expands variables or runs commands.
/// </summary>
internal sealed partial class EnvReader(SettingsText text, EnvDialect? dialect, DumpNotes notes)
{
    private const string ChooseDialect =
        "name the program that reads this file with --dialect compose, docker, node, python or shell";

    // The line on which the current entry starts, and the unread part of the last line.
    private long _line;
    private ReadOnlyMemory<char> _rest;

    private bool _looksLikeProperties;
    private long? _lineUnlikeProperties;

    /// <summary>Whether only the content suggests this format. The file could then be Java properties too.</summary>
    public bool IsGuess { get; init; }

    public IEnumerable<DumpPair> Read()
    {
        for (_line = text.Line; text.ReadLine() is { } line; _line = text.Line)
        {
            if (Blank().IsMatch(line))
            {
                continue;
            }

            var head = ReadHead(line);
            var (name, written) = (head.Groups["name"].Value, line[head.Length..]);
            _rest = written.AsMemory();
            var value = dialect switch
            {
                EnvDialect.Docker => written,
                EnvDialect.Shell => ReadShellWord(),
                _ => ReadValue(written, isExported: head.Groups["export"].Success),
            };
            if (dialect != EnvDialect.Docker && !Blank().IsMatch(_rest.Span))
            {
                throw Malformed();
            }

            if (IsGuess)
            {
                RuleOutProperties(name, written.Trim(), value);
            }

            yield return new DumpPair(Encoding.UTF8.GetBytes(name), Encoding.UTF8.GetBytes(value), _line);
        }
    }

    // Decodes a backslash before each of the given characters, and keeps any other.
    private static string Unescape(string raw, string known) => Escape().Replace(raw, escape => escape.Value[1] switch
    {
        var other when !known.Contains(other) => escape.Value,
        '\n' => "",
        var letter => "abfnrtv".IndexOf(letter) is >= 0 and var at ? $"{"\a\b\f\n\r\t\v"[at]}" : $"{letter}",
    });

    private Match ReadHead(string line)
    {
        var head = Head().Match(line);
        return (head.Groups["sign"].Value, dialect) switch
        {
            _ when !head.Success => throw Malformed(),
            ("", _) => throw Error("expected NAME=value; a name alone takes its value from the environment, so add "
                + "the value or remove the line"),
            (":", null) => throw Disputed("NAME: value"),
            (":", not (EnvDialect.Compose or EnvDialect.Node)) => throw Malformed(),
            (_, not EnvDialect.Shell) when head.Groups["declare"].Success => throw Disputed("`declare -x`"),
            _ => head,
        };
    }

    private string ReadValue(string written, bool isExported)
    {
        _rest = _rest.TrimStart();
        return (_rest.IsEmpty ? ' ' : _rest.Span[0], dialect) switch
        {
            ('\u2018' or '\u201C' or '\u201E', null) => throw Malformed(),
            ('\'', null) => ReadQuoted(hasEscapes: false),
            ('\'', EnvDialect.Compose) => Unescape(ReadQuoted(), "'"),
            ('\'', EnvDialect.Python) => Unescape(ReadQuoted(), @"\'"),
            ('\'' or '`', EnvDialect.Node) => ReadQuoted(),
            ('"', _) => DecodeDoubleQuoted(NoteReferences(ReadQuoted())),
            _ => ReadUnquoted(written, isExported),
        };
    }

    private string DecodeDoubleQuoted(string raw) => dialect switch
    {
        EnvDialect.Compose when Escape().Matches(raw).Any(escape => escape.Value == @"\0") =>
            throw Error("octal escapes are not supported; write the character itself"),
        EnvDialect.Compose => Unescape(DoubledDollar().Replace(raw, "$1$2"), "abfnrtv\\\"$"),
        EnvDialect.Python => Unescape(raw, "abfnrtv\\\"'"),
        EnvDialect.Node => raw.Replace(@"\n", "\n").Replace(@"\r", "\r"),
        _ when Escape().Matches(raw).Any(escape => "abfv'\n".Contains(escape.Value[1])
            || (escape.Value[1] is 'n' or 'r' or 't' && DrivePath().IsMatch(raw))) =>
            throw Disputed("a backslash in this value"),
        _ => Unescape(raw, "nrt\\\"$`"),
    };

    private string ReadUnquoted(string written, bool isExported)
    {
        _rest = default;
        var value = NoteReferences(dialect switch
        {
            EnvDialect.Node => written.Split('#', 2)[0],
            EnvDialect.Compose => written.TrimStart().Split(" #", 2)[0],
            EnvDialect.Python when written is [not '#', ..] && written.TrimStart() is ['#', ..] => throw Error(
                "versions of python-dotenv disagree on whether this # starts a comment; put quotes around the value"),
            _ => Comment().Replace(written, ""),
        }).Trim();
        if (dialect is not null)
        {
            return dialect == EnvDialect.Compose ? value.Replace("$$", "$") : value;
        }

        if (ShellSyntax().IsMatch(value) || (isExported && ExportSyntax().IsMatch(value)))
        {
            throw Disputed("the shell syntax in this value");
        }

        if (value.Contains('#'))
        {
            notes.Warn(_line, "# inside a value is kept, but Node.js starts a comment there; see --dialect");
        }
        else if (Comment().Match(written).ValueSpan is [_, _, not (' ' or '\t' or '#'), ..])
        {
            notes.Warn(_line, "# after a space starts a comment, but `docker run` keeps it; see --dialect");
            return value is "" ? throw Disputed("a value that starts with a space and #") : value;
        }

        return value;
    }

    // A shell joins adjacent quoted and unquoted parts, as in 'it'\''s'.
    private string ReadShellWord()
    {
        var word = new StringBuilder();
        while (_rest.Span is [not (' ' or '\t'), ..])
        {
            text.CheckSize(word.Append(ReadShellPart()), _line);
        }

        return word.ToString();
    }

    private string ReadShellPart()
    {
        switch (_rest.Span)
        {
            case ['\'', ..]:
                return ReadQuoted(hasEscapes: false);
            case ['"', ..]:
                return Unescape(NoteReferences(ReadQuoted()), "\\\"$`\n");
            case ['$', '\'', ..]:
                const string Known = "abfnrtv\\\"'";
                Take(1);
                var raw = ReadQuoted();
                return Escape().Matches(raw).All(escape => Known.Contains(escape.Value[1]))
                    ? Unescape(raw, Known)
                    : throw Error("$'...' has an escape that is not supported; write the character itself");
            case ['\\']:
                _rest = text.ReadLine().AsMemory();
                return "";
            case ['\\', ..]:
                return Take(2)[1..];
            default:
                var plain = ShellText().EnumerateMatches(_rest.Span);
                return plain.MoveNext()
                    ? NoteReferences(Take(plain.Current.Length))
                    : throw Error("import does not run shell commands; put single quotes around literal text");
        }
    }

    // Returns the text between the quote at the current position and its match, which may be on a later line.
    private string ReadQuoted(bool hasEscapes = true)
    {
        var (quote, raw) = (Take(1)[0], new StringBuilder());
        while (true)
        {
            var rest = _rest.Span;
            for (var at = 0; at < rest.Length; at += hasEscapes && rest[at] == '\\' ? 2 : 1)
            {
                if (rest[at] == quote)
                {
                    _rest = _rest[(at + 1)..];
                    return raw.Append(rest[..at]).ToString();
                }
            }

            text.CheckSize(raw.Append(rest).Append('\n'), _line);
            _rest = (text.ReadLine() ?? throw Malformed()).AsMemory();
        }
    }

    private string Take(int length)
    {
        var taken = _rest[..length].ToString();
        _rest = _rest[length..];
        return taken;
    }

    private string NoteReferences(string raw)
    {
        if (dialect != EnvDialect.Node && Reference().IsMatch(raw))
        {
            notes.Warn(_line, "references such as ${NAME} are stored as written, not expanded");
        }

        return raw;
    }

    private void RuleOutProperties(string name, string written, string value)
    {
        _looksLikeProperties |= name.Contains('.') || (written == value && JavaEscape().IsMatch(value));
        _lineUnlikeProperties ??= written != value || value.Contains('\\') ? _line : null;
        if (_looksLikeProperties && _lineUnlikeProperties is { } line)
        {
            throw new InvalidDataException(
                $"line {line} has different values in .env and in Java properties; use --format env or --format "
                + "properties");
        }
    }

    private InvalidDataException Malformed() => Error(
        "expected NAME=value; a quoted value needs straight quotes at both ends, and only a comment may follow it"
        + (dialect is null ? $"; if the line is correct, {Advice()}" : ""));

    private InvalidDataException Disputed(string syntax) => Error($".env dialects disagree on {syntax}; {Advice()}");

    private string Advice() => IsGuess ? $"{ChooseDialect}, or use --format properties" : ChooseDialect;

    private InvalidDataException Error(string cause) => new($"line {_line}: {cause}");

    [GeneratedRegex(@"\A(?>[\s\uFEFF]*)(#|\z)")]
    private static partial Regex Blank();

    [GeneratedRegex(
        """
        \A (?>[\s\uFEFF]*) ( (?<export>export)\s+ | (?<declare>declare\s+-x)\s+ )?
        (?<name>[\w./:-]+) (?>\s*) (?<sign> = | :(?=\s) | \z )
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Head();

    [GeneratedRegex(@"\s#.*")]
    private static partial Regex Comment();

    [GeneratedRegex(@"\\[\s\S]")]
    private static partial Regex Escape();

    [GeneratedRegex(@"(\\.)|\$(\$)")]
    private static partial Regex DoubledDollar();

    [GeneratedRegex(@"\A[A-Za-z]:\\(?![\\""$`]|r\b)")]
    private static partial Regex DrivePath();

    // Backticks, $'...', an escaped special character, a continued line, or a second command. Windows paths and JSON
    // have backslashes of their own.
    [GeneratedRegex("""\A(`|\$['"])|\A(?![A-Za-z]:\\|\\\\|\.+\\|[{\[]).*\\([ '"$#&;!]|\z)|;\s*export\s""")]
    private static partial Regex ShellSyntax();

    // After "export", these suggest a shell script too: inner quotes, a final semicolon or a second assignment.
    [GeneratedRegex("""\A(?![{\[]).*['"\\]|;\z|\s\w+=""")]
    private static partial Regex ExportSyntax();

    [GeneratedRegex("""\A(?>([^ \t'"\\`;&|<>()$]+|\$(?!['"]))+)""", RegexOptions.ExplicitCapture)]
    private static partial Regex ShellText();

    [GeneratedRegex(@"(?<!\\)(\$[{($\w]|`)")]
    private static partial Regex Reference();

    [GeneratedRegex(@"\\([:=]|u[0-9a-fA-F]{4})")]
    private static partial Regex JavaEscape();
}
