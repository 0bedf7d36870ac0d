namespace Quorate.Server;

/// <summary>Follows the record boundaries in a stream of TLS bytes (RFC 8446, 5.1).</summary>
internal struct TlsRecords
{
    // A header has a type, a version of two bytes, and a length of two bytes.
    private const int HeaderBytes = 5;

    private int _headerRead;
    private ushort _length;
    private int _bodyLeft;

    /// <summary>The length of the longest record that has been received completely.</summary>
    public int LongestBytes { get; private set; }

    /// <summary>Whether only a part of the last record has been received.</summary>
    public readonly bool IsWithinRecord => _headerRead > 0;

    /// <summary>Processes the next bytes of the stream.</summary>
    public void Advance(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var count = 1;
            if (_headerRead < HeaderBytes)
            {
                _bodyLeft = _length = (ushort)(((_length & 0xff) << 8) | bytes[0]);
                _headerRead++;
            }
            else
            {
                count = Math.Min(_bodyLeft, bytes.Length);
                _bodyLeft -= count;
            }

            if (_headerRead == HeaderBytes && _bodyLeft == 0)
            {
                (_headerRead, LongestBytes) = (0, Math.Max(LongestBytes, _length));
            }

            bytes = bytes[count..];
        }
    }
}
