using System.Buffers;
using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace Quorate.Server.Api.Http;

/// <summary>Reads the body of <c>POST /key</c>: one JSON object whose values are strings.</summary>
/// <remarks>
/// Strings without escapes are slices of the body, so the body must outlive the pairs. Every error message includes the
/// position.
/// </remarks>
internal ref struct KeyPairReader
{
    private readonly ReadOnlyMemory<byte> _body;
    private readonly bool _base64;
    private readonly List<KeyPair> _pairs;
    private Utf8JsonReader _reader;

    private KeyPairReader(ReadOnlyMemory<byte> body, bool base64, List<KeyPair> pairs)
    {
        _body = body;
        _base64 = base64;
        _pairs = pairs;
        _reader = new Utf8JsonReader(body.Span);
    }

    /// <summary>Appends the pairs of <paramref name="body"/> to <paramref name="pairs"/>.</summary>
    /// <param name="body">The whole body.</param>
    /// <param name="base64">Whether values are base64.</param>
    /// <param name="pairs">Receives the pairs. Discard them if an error is returned.</param>
    /// <returns>An error message with its position, or null on success.</returns>
    public static string? Read(ReadOnlyMemory<byte> body, bool base64, List<KeyPair> pairs)
    {
        if (body.IsEmpty)
        {
            return "the body is empty; it must be a JSON object such as {\"key\":\"value\"}";
        }

        var reader = new KeyPairReader(body, base64, pairs);
        try
        {
            return reader.ReadObject() ?? DoubledKey(pairs);
        }
        catch (JsonException exception)
        {
            return JsonFault.Explain(body.Span, exception);
        }
    }

    private string? ReadObject()
    {
        _reader.Read();
        if (_reader.TokenType != JsonTokenType.StartObject)
        {
            return $"the body must be a JSON object such as {{\"key\":\"value\"}}, not {Kind(_reader.TokenType)}";
        }

        while (_reader.Read() && _reader.TokenType == JsonTokenType.PropertyName)
        {
            if (ReadPair() is { } fault)
            {
                return fault;
            }
        }

        // Read to the end, so that trailing content is an error.
        _reader.Read();
        return _pairs.Count == 0 ? "the body contains no keys" : null;
    }

    private string? ReadPair()
    {
        var keyAt = (int)_reader.TokenStartIndex;
        if (!TryText(out var key))
        {
            return $"the key at {Place(keyAt)} is not valid UTF-8; pass binary keys as ?key=<base64url>";
        }

        if (key.IsEmpty)
        {
            return $"the key at {Place(keyAt)} is empty";
        }

        _reader.Read();
        var valueAt = (int)_reader.TokenStartIndex;
        if (_reader.TokenType != JsonTokenType.String)
        {
            return $"the value of \"{Shown(key.Span)}\" at {Place(valueAt)} must be a string, "
                + $"not {Kind(_reader.TokenType)}";
        }

        if (!TryText(out var value))
        {
            return $"the value of \"{Shown(key.Span)}\" at {Place(valueAt)} is not valid UTF-8; "
                + "send bytes with ?encoding=base64";
        }

        if (_base64 && !TryBase64(value.Span, out value))
        {
            return $"the value of \"{Shown(key.Span)}\" at {Place(valueAt)} is not base64";
        }

        _pairs.Add(new KeyPair(key, value));
        return null;
    }

    private readonly string Place(int at) => JsonFault.Place(_body.Span, at);

    private bool TryText(out ReadOnlyMemory<byte> text)
    {
        var raw = _reader.ValueSpan;
        text = _body.Slice((int)_reader.TokenStartIndex + 1, raw.Length);
        if (!Utf8.IsValid(raw))
        {
            return false;
        }

        if (!_reader.ValueIsEscaped)
        {
            return true;
        }

        try
        {
            var unescaped = new byte[raw.Length];
            text = unescaped.AsMemory(0, _reader.CopyString(unescaped));
            return true;
        }
        catch (InvalidOperationException)
        {
            // The string contains an escaped unpaired surrogate.
            return false;
        }
    }

    /// <summary>Decodes standard padded base64 (RFC 4648, section 4).</summary>
    public static bool TryBase64(ReadOnlySpan<byte> text, out ReadOnlyMemory<byte> bytes)
    {
        var decoded = new byte[Base64.GetMaxDecodedFromUtf8Length(text.Length)];
        var done = Base64.DecodeFromUtf8(text, decoded, out _, out var length) == OperationStatus.Done;
        bytes = decoded.AsMemory(0, length);
        return done;
    }

    private static string? DoubledKey(List<KeyPair> pairs)
    {
        if (pairs.Count < 2)
        {
            return null;
        }

        var keys = pairs.Select(pair => pair.Key).ToArray();
        Array.Sort(keys, (left, right) => left.Span.SequenceCompareTo(right.Span));
        for (var i = 1; i < keys.Length; i++)
        {
            if (keys[i].Span.SequenceEqual(keys[i - 1].Span))
            {
                return $"duplicate key \"{Shown(keys[i].Span)}\" in the body";
            }
        }

        return null;
    }

    private static string Kind(JsonTokenType type) => type switch
    {
        JsonTokenType.StartObject => "an object",
        JsonTokenType.StartArray => "an array",
        JsonTokenType.String => "a string",
        JsonTokenType.Number => "a number",
        JsonTokenType.Null => "null",
        _ => "true or false",
    };

    private static string Shown(ReadOnlySpan<byte> key) => KeyText.Shown(key);
}
