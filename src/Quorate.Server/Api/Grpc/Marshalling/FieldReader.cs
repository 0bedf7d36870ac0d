namespace Quorate.Server.Api.Grpc.Marshalling;

/// <summary>
/// Reads the fields of a protobuf message without copying. It supports varints and length-delimited fields with numbers
/// below 16, and stops at anything else.
/// </summary>
internal struct FieldReader(byte[] buffer, int start, int end)
{
    private const int Varint = 0, LengthDelimited = 2;

    private int _at = start;
    private int _tag;

    /// <summary>The current field's number, and whether it is length-delimited.</summary>
    public readonly (int Number, bool HasBytes) Field => (_tag >> 3, (_tag & 7) == LengthDelimited);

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
        var (bytes, at) = (buffer, _at);
        if (at == end || bytes[at++] is not (< 0x80 and var tag) || (tag & 7) is not (Varint or LengthDelimited))
        {
            return false;
        }

        var value = 0L;
        for (int shift = 0, next = 0x80; next >= 0x80; shift += 7)
        {
            if (at == end || shift >= 64)
            {
                return false;
            }

            next = bytes[at++];
            value |= (next & 0x7FL) << shift;
        }

        if ((tag & 7) == LengthDelimited)
        {
            if ((ulong)value > (ulong)(end - at))
            {
                return false;
            }

            at += (int)value;
        }

        (_at, _tag, Value) = (at, tag, value);
        return true;
    }
}
