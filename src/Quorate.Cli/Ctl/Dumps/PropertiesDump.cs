using System.Text;
using System.Text.RegularExpressions;
using Quorate.Cli.Text;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>Reads and writes the format of <c>java.util.Properties</c>.</summary>
internal static partial class PropertiesDump
{
    private static readonly UTF8Encoding StrictUtf8 =
        new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Writes only ASCII, so that the file means the same in ISO 8859-1 and in UTF-8.</summary>
    public static string Format(ExportedSetting setting) =>
        $"{SpecialInName().Replace(setting.Name, Escape)}={SpecialInValue().Replace(setting.Text, Escape)}";

    /// <summary>Like Java's resource bundles, falls back to ISO 8859-1 if the file is not UTF-8.</summary>
    public static StreamReader Open(Stream file, DumpNotes notes)
    {
        using var unicode = TextEncoding.Open(file);
        var isLegacy = Characters(unicode).Where(one => one > 0x7F).DefaultIfEmpty()
            .All(one => one == TextEncoding.Invalid);

        // The bytes 80 to 9F are not text in ISO 8859-1, so they indicate another code page.
        using var latin = OpenLatin();
        if (!isLegacy || Characters(latin).Any(one => one is 0 or (>= 0x80 and <= 0x9F)))
        {
            return TextEncoding.Open(file);
        }

        notes.Warn(1, "the file is not UTF-8, so it is read as ISO 8859-1, as in Java");
        return OpenLatin();

        StreamReader OpenLatin()
        {
            file.Position = 0;
            return new StreamReader(file, Encoding.Latin1, detectEncodingFromByteOrderMarks: false, leaveOpen: true);
        }
    }

    /// <summary>
    /// Spring starts a new document at <c>#---</c>, which is a comment to Java. It counts as a separator if a document
    /// is chosen, or if the file has one of Spring's activation conditions.
    /// </summary>
    public static IEnumerable<DumpPair> Read(SettingsText text, long? document, DumpNotes notes)
    {
        var (choice, startsDocument, isChosen, hasConditions) = (new DocumentChoice(document), true, true, false);
        for (var line = text.Line; text.ReadLine() is { } first; line = text.Line)
        {
            startsDocument |= first.TrimEnd() is "#---" or "!---";
            var start = Unindent(first.TrimStart(TextEncoding.ByteOrderMark));
            if (start is "" or "\\" or ['#' or '!', ..])
            {
                continue;
            }

            if (ForeignFormats.IsSection(start))
            {
                notes.Warn(
                    line,
                    "properties have no sections, so this line is stored as a key; if the file is TOML or INI, "
                    + ForeignFormats.StoreWhole);
            }

            (isChosen, startsDocument) = (startsDocument ? choice.Enter(line) : isChosen, false);
            var pair = Parse(JoinLines(start, text, line), line, notes);
            hasConditions |= pair.Key.AsSpan().StartsWith("spring.config.activate."u8);
            if (isChosen || document is null)
            {
                yield return pair;
            }
        }

        if (hasConditions || document is not null)
        {
            choice.Validate();
        }
    }

    private static IEnumerable<int> Characters(TextReader text)
    {
        while (text.Read() is >= 0 and var character)
        {
            yield return character;
        }
    }

    private static string Unindent(string line) => line.TrimStart(' ', '\t', '\f');

    // An odd number of backslashes at the end of a line continues it.
    private static string JoinLines(string part, SettingsText text, long line)
    {
        var entry = new StringBuilder();
        for (; (part.Length - part.AsSpan().TrimEnd('\\').Length) % 2 == 1; part = Unindent(text.ReadLine() ?? ""))
        {
            text.CheckSize(entry.Append(part.AsSpan(..^1)), line);
        }

        return entry.Append(part).ToString();
    }

    private static DumpPair Parse(string entry, long line, DumpNotes notes)
    {
        var head = Head().Match(entry);
        if (head.Groups["name"].ValueSpan.ContainsAny('\u00A0', '\u200B'))
        {
            throw new InvalidDataException(
                $"line {line}: the name has a non-breaking or invisible space; use plain spaces");
        }

        if (entry.AsSpan(head.Length) is ['"', .., '"'] or ['\'', .., '\''])
        {
            notes.Warn(line, "quotes are stored as part of the value, as in Java");
        }

        try
        {
            return new DumpPair(Decode(head.Groups["name"].Value), Decode(entry[head.Length..]), line);
        }
        catch (Exception e) when (e is FormatException or EncoderFallbackException)
        {
            throw new InvalidDataException(
                $@"line {line}: \u must be followed by the four hex digits of a character; write a backslash as \\", e);
        }
    }

    private static byte[] Decode(string text) =>
        StrictUtf8.GetBytes(Escaped().Replace(text, escape => escape.Value[1..] switch
        {
            "t" => "\t",
            "n" => "\n",
            "r" => "\r",
            "f" => "\f",
            "u" => throw new FormatException(),
            ['u', .. var digits] => $"{(char)Convert.ToUInt16(digits, 16)}",
            var other => other,
        }));

    private static string Escape(Match special) => special.Value[0] switch
    {
        '\t' => @"\t",
        '\n' => @"\n",
        '\r' => @"\r",
        >= ' ' and <= '~' => $@"\{special.Value}",
        var other => $@"\u{(int)other:X4}",
    };

    [GeneratedRegex(@"\A(?<name>(?>(?:[^\\=: \t\f]+|\\.)*))[ \t\f]*[=:]?[ \t\f]*")]
    private static partial Regex Head();

    [GeneratedRegex(@"\\(?:u[0-9a-fA-F]{4}|.)")]
    private static partial Regex Escaped();

    // Also escapes a first character that format detection would take for JSON, XML or Markdown.
    [GeneratedRegex(@"[^!-~]|[\\=:]|\A[#!<{\[/`]")]
    private static partial Regex SpecialInName();

    [GeneratedRegex(@"[^ -~]|\\|\A[ '""]")]
    private static partial Regex SpecialInValue();
}
