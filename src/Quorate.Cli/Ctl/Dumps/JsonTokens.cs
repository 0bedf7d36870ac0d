using System.Text;
using System.Text.Json;
using Quorate.Cli.Text;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>Reads a sequence of JSON values of any length, one token at a time, and counts lines.</summary>
internal sealed class JsonTokens(TextReader text, long bytesMax)
{
    private const int ChunkChars = 32 * 1024;

    private readonly char[] _chars = new char[ChunkChars];
    private readonly Encoder _encoder = Encoding.UTF8.GetEncoder();
    private byte[] _buffer = [];
    private int _start;
    private int _end;
    private bool _hasEnded;
    private int _depth;

    private JsonReaderState _state = new(new JsonReaderOptions
    {
        AllowMultipleValues = true,
        AllowTrailingCommas = true,
        CommentHandling = JsonCommentHandling.Skip,
    });

    /// <summary>The type of the current token; <see cref="JsonTokenType.None"/> at the end of the text.</summary>
    public JsonTokenType Type { get; private set; }

    /// <summary>A string or name without quotes and escapes; any other token as it is written.</summary>
    public byte[] Value { get; private set; } = [];

    /// <summary>The line of the current token.</summary>
    public long Line { get; private set; } = 1;

    private Span<byte> Pending => _buffer.AsSpan(_start.._end);

    /// <summary>Moves to the next token and returns its type.</summary>
    /// <exception cref="InvalidDataException">The text is not JSON, or the token is too long.</exception>
    public JsonTokenType Read()
    {
        try
        {
            while (!TryRead())
            {
                Refill();
            }

            return Type;
        }
        catch (JsonException e)
        {
            var cause = e.Message.Split(" LineNumber:")[0];
            throw new InvalidDataException($"line {e.LineNumber + 1} is not valid JSON: {cause}", e);
        }
        catch (InvalidOperationException e)
        {
            throw new InvalidDataException($"line {Line} is not valid JSON: {e.Message}", e);
        }
    }

    /// <summary>Moves to the end of the current value.</summary>
    public void Skip()
    {
        if (Type is JsonTokenType.StartObject or JsonTokenType.StartArray)
        {
            for (var inside = _depth; _depth >= inside;)
            {
                Read();
            }
        }
    }

    private bool TryRead()
    {
        // Concatenated files have a byte order mark at the start of each.
        if (_depth == 0 && Pending.TrimStart(" \t\r\n"u8) is [0xEF, 0xBB, 0xBF, ..] mark)
        {
            mark[..3].Fill((byte)' ');
        }

        var reader = new Utf8JsonReader(Pending, _hasEnded, _state);
        var hasToken = reader.Read();
        Line += Pending[..(int)reader.BytesConsumed].Count((byte)'\n');
        if (hasToken)
        {
            Value = reader.ValueSpan.IndexOf("\uFFFF"u8) >= 0
                ? throw new InvalidDataException($"line {Line} {TextEncoding.NotUtf8}")
                : reader.ValueIsEscaped ? Encoding.UTF8.GetBytes(reader.GetString()!)
                : reader.ValueSpan.ToArray();
            _depth = reader.CurrentDepth
                + (reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray ? 1 : 0);
        }

        Type = hasToken ? reader.TokenType : JsonTokenType.None;
        (_start, _state) = (_start + (int)reader.BytesConsumed, reader.CurrentState);
        return hasToken || _hasEnded;
    }

    private void Refill()
    {
        // Allow three times the size limit, because JSON escapes can make text that much longer.
        var kept = Pending.Length / 3 <= bytesMax ? Pending.Length : throw DumpFile.TooLarge(Line, bytesMax);
        var needed = kept + Encoding.UTF8.GetMaxByteCount(ChunkChars);
        var buffer = _buffer.Length >= needed ? _buffer : new byte[2 * needed];
        Pending.CopyTo(buffer);
        var count = text.ReadBlock(_chars);
        _hasEnded = count == 0;
        (_buffer, _start) = (buffer, 0);
        _end = kept + _encoder.GetBytes(_chars.AsSpan(0, count), buffer.AsSpan(kept), flush: _hasEnded);
    }
}
