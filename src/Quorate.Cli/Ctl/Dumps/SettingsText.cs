using System.Text;
using Quorate.Cli.Text;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>Streams the text of a settings file. It reads every line break as LF, and rejects invalid bytes.</summary>
internal sealed class SettingsText : TextReader
{
    private readonly StringBuilder _line = new();
    private readonly TextReader _text;
    private readonly long _bytesMax;

    public SettingsText(TextReader text, long bytesMax)
    {
        (_text, _bytesMax) = (text, bytesMax);
        while (text.Peek() == TextEncoding.ByteOrderMark)
        {
            text.Read();
        }
    }

    /// <summary>The line of the next character.</summary>
    public long Line { get; private set; } = 1;

    public override int Read()
    {
        var character = _text.Read() switch
        {
            TextEncoding.Invalid => throw new InvalidDataException($"line {Line} {TextEncoding.NotUtf8}"),
            '\r' => _text.Peek() == '\n' ? _text.Read() : '\n',
            var other => other,
        };
        Line += character == '\n' ? 1 : 0;
        return character;
    }

    public override string? ReadLine()
    {
        _line.Clear();
        int character;
        while ((character = Read()) is not (-1 or '\n'))
        {
            CheckSize(_line.Append((char)character), Line);
        }

        return character == -1 && _line.Length == 0 ? null : _line.ToString();
    }

    /// <summary>Rejects an entry that cannot fit into a commit, even if each byte is a six-character escape.</summary>
    public void CheckSize(StringBuilder entry, long line)
    {
        if (entry.Length / 6 > _bytesMax)
        {
            throw DumpFile.TooLarge(line, _bytesMax);
        }
    }
}
