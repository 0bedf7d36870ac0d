using System.Text;
using Quorate.Cli.Text;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>
/// Reads RFC 4180 rows of bounded size, with the separator that the first row uses: comma, semicolon, tab or bar.
/// Empty rows are skipped, and every line break in a quoted cell is read as LF.
/// </summary>
internal sealed class CsvRows(TextReader text, long bytesMax, DumpNotes notes)
{
    private const int End = -1;
    private const string Separators = ",;\t|";

    private readonly StringBuilder _cell = new();
    private string _separators = Separators;
    private bool _isFirst = true;
    private bool _isHeader;
    private bool _isPadded;
    private long _nextLine = 1;
    private long _rowChars;

    /// <summary>The line on which the last row starts.</summary>
    public long Line { get; private set; }

    public InvalidDataException Error(string cause) => new($"line {Line}: {cause}");

    /// <summary>The first row; null if the file has none.</summary>
    public List<string>? ReadFirst(bool isHeader)
    {
        // Skip Excel's "sep=;" line, which sets the separator like any first row.
        _isHeader = isHeader;
        var row = Read();
        if (row is ["sep=", ..])
        {
            row = Read();
        }
        else if (!isHeader && _separators is not "," && row?.Exists(cell => cell.Contains(',')) == true)
        {
            notes.Warn(Line, $"columns are split at {ExportNotes.Quote(_separators)}, which comes before the comma");
        }

        _isPadded = isHeader && (row?.Exists(name => name.Trim().Length < name.Length) ?? false);
        (_isFirst, _isHeader) = (false, false);
        return row;
    }

    /// <summary>The next row; null at the end of the file.</summary>
    public List<string>? Read()
    {
        while (text.Peek() != End)
        {
            (Line, _rowChars) = (_nextLine, 0);
            var row = new List<string>();
            int after;
            do
            {
                row.Add(ReadCell(out after));
                _separators = _isFirst && after is not (End or '\n') ? $"{(char)after}" : _separators;
            }
            while (after is not (End or '\n'));

            if (!row.TrueForAll(string.IsNullOrWhiteSpace))
            {
                return row;
            }
        }

        return null;
    }

    // Spaces around an unquoted cell are kept, unless the header's cells are also padded with spaces.
    private string ReadCell(out int after)
    {
        _cell.Clear();
        var (isQuoted, isBlank) = (false, true);
        while ((after = Next()) is not (End or '\n') && !_separators.Contains((char)after))
        {
            if (after == '"' && isBlank)
            {
                ReadQuoted();
                isQuoted = true;
            }
            else if (!isQuoted)
            {
                _cell.Append((char)after);
            }
            else if (!char.IsWhiteSpace((char)after))
            {
                throw Error("unexpected text after a closing quote; write a quote inside a cell as \"\"");
            }

            isBlank &= after == ' ';
        }

        var cell = _cell.ToString();
        if (!(isQuoted || _isHeader || _isPadded)
            && cell.AsSpan().Trim().Length is > 0 and var length && length < cell.Length)
        {
            notes.Warn(Line, "spaces around a cell are stored as part of its key or value");
        }

        return _isPadded && !isQuoted ? cell.Trim() : cell;
    }

    private void ReadQuoted()
    {
        _cell.Clear();
        while (Next() is var character && (character != '"' || text.Peek() == '"'))
        {
            _cell.Append(character switch
            {
                End => throw Error("a quoted cell has no closing quote"),
                '"' => (char)Next(),
                _ => (char)character,
            });
        }
    }

    private int Next()
    {
        var character = text.Read();
        if (character == TextEncoding.Invalid)
        {
            throw new InvalidDataException($"line {_nextLine} {TextEncoding.NotUtf8}");
        }

        if (character == '\r')
        {
            character = text.Peek() == '\n' ? text.Read() : '\n';
        }

        _nextLine += character == '\n' ? 1 : 0;
        return ++_rowChars / 3 <= bytesMax ? character : throw DumpFile.TooLarge(Line, bytesMax);
    }
}
