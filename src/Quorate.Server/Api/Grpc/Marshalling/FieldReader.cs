namespace Quorate.Server.Api.Grpc.Marshalling;

/// <summary>
/// Reads the fields of a protobuf message without copying. It supports varints and length-delimited fields with numbers
/// below 16, and stops at anything else.
/// </summary>
internal struct FieldReader(byte[] buffer, int start, int end)
{
    private const int Varint = 0, LengthDelimited = 2;

    private int _at = start;

    /// <summary>The current field's number, and whether it is length-delimited.</summary>
    public (int Number, bool HasBytes) Field { get; private set; }

    /// <summary>The current field's value if it is a varint, and otherwise its length.</summary>
    public long Value { get; private set; }

    /// <summary>The content of the current length-delimited field.</summary>
    public readonly ReadOnlyMemory<byte> Bytes => new(buffer, _at - (int)Value, (int)Value);

    /// <summary>The fields of the message in the current length-delimited field.</summary>
    public readonly FieldReader Nested => new(buffer, _at - (int)Value, _at);

    /// <summary>Whether all fields have been read.</summary>
    public readonly bool IsAtEnd => _at == end;

    /// <summary>Moves to the next field. Returns false at the end, and at a malformed or unsupported field.</summary>
    public bool TryNext()
    {
        var rest = buffer.AsSpan(_at, end - _at);
        if (rest is not [< 0x80 and var tag, ..] || (tag & 7) is not (Varint or LengthDelimited))
        {
            return false;
        }

        var (value, length, hasBytes) = (0L, 1, (tag & 7) == LengthDelimited);
        for (var shift = 0; shift == 0 || rest[length - 1] >= 0x80; shift += 7)
        {
            if (length == rest.Length || shift >= 64)
            {
                return false;
            }

            value |= (rest[length++] & 0x7FL) << shift;
        }

        if (hasBytes && (value < 0 || value > rest.Length - length))
        {
            return false;
        }

        (Field, Value) = ((tag >> 3, hasBytes), value);
        _at += length + (hasBytes ? (int)value : 0);
        return true;
    }
}
