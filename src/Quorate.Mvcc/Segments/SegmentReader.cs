using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text;

namespace Quorate.Mvcc;

/// <summary>Reads and verifies values of segment files in a pooled buffer. For one thread at a time.</summary>
/// <param name="readAheadBytes">How much to read at once, if the following values will be wanted too.</param>
internal struct SegmentReader(int readAheadBytes) : IDisposable
{
    /// <summary>The read-ahead for a scan in revision order.</summary>
    public const int ScanBytes = 64 << 10;

    private const int KeyBytesShown = 200;

    private byte[]? _buffer;
    private (ISegmentFile? File, int Start, int Length) _loaded;
    private (ISegmentFile? File, int Offset) _next;
    private int _runStart;

    /// <summary>Names a value for a log message.</summary>
    public static string Describe(in SegmentRow row) =>
        $"the value of key \"{Escape(row.Version.Key)}\" at revision {row.Version.ModRevision}";

    /// <summary>Lends the reader's buffer to the caller until the next read.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Span<byte> Borrow(int length)
    {
        _loaded = default;
        if (_buffer is null || _buffer.Length < length)
        {
            Dispose();
            _buffer = ArrayPool<byte>.Shared.Rent(length);
        }

        return _buffer.AsSpan(0, length);
    }

    /// <summary>
    /// Reads one value, which is valid until the next call. Throws if it is damaged and no intact copy is available.
    /// </summary>
    /// <param name="file">The file.</param>
    /// <param name="offset">Where the value begins.</param>
    /// <param name="row">Its entry in the index.</param>
    public ReadOnlySpan<byte> Read(ISegmentFile file, int offset, scoped in SegmentRow row)
    {
        var length = row.ValueLength;
        if (length == 0)
        {
            return [];
        }

        if (file.FindCopy(offset) is { } copy)
        {
            // The stored value is known to be damaged, and this verified copy replaces it.
            return copy;
        }

        if (!IsBuffered(file, offset, length))
        {
            var read = file.Read(offset, Borrow(Math.Max(length, readAheadBytes)));
            _loaded = (file, offset, read);
        }

        var value = _buffer.AsSpan(offset - _loaded.Start, Math.Min(length, _loaded.Length));
        if (value.Length != length || StateFormat.Checksum(0, value) != row.Checksum)
        {
            return file.Recover(offset, row);
        }

        return value;
    }

    /// <summary>
    /// Announces a read. If it begins where the last one ended, this buffers it with what follows, provided that those
    /// bytes are in memory. The buffer grows with the run of adjacent values, so that a short run wastes little.
    /// </summary>
    public void ReadAheadIfSequential(Segment segment, int offset, int length)
    {
        var file = segment.File;
        var isSequential = _next == (file, offset);
        _next = (file, offset + length);
        _runStart = isSequential ? _runStart : offset;
        if (isSequential && length <= ScanBytes / 2 && !IsBuffered(file, offset, length))
        {
            var wanted = 2 * Math.Min(ScanBytes / 2, _next.Offset - _runStart);
            var ahead = Borrow(Math.Min(wanted, segment.Info.IndexOffset - offset));
            _loaded = file.TryReadResident(offset, ahead) ? (file, offset, ahead.Length) : default;
        }
    }

    /// <summary>Copies bytes of a segment without verifying them, if they are in memory.</summary>
    public bool TryReadResident(Segment segment, int offset, Span<byte> target)
    {
        var file = segment.File;
        ReadAheadIfSequential(segment, offset, target.Length);
        if (!IsBuffered(file, offset, target.Length))
        {
            return file.TryReadResident(offset, target);
        }

        _buffer.AsSpan(offset - _loaded.Start, target.Length).CopyTo(target);
        return true;
    }

    /// <summary>Returns the buffer to its pool. The reader can be used again.</summary>
    public void Dispose()
    {
        if (_buffer is not null)
        {
            ArrayPool<byte>.Shared.Return(_buffer);
        }

        _buffer = null;
        _loaded = default;
    }

    private readonly bool IsBuffered(ISegmentFile file, int offset, int length) =>
        _loaded.File == file && offset >= _loaded.Start && offset + length <= _loaded.Start + _loaded.Length;

    private static string Escape(ReadOnlySpan<byte> key)
    {
        var text = new StringBuilder();
        foreach (var one in key[..Math.Min(key.Length, KeyBytesShown)])
        {
            var isPlain = one is >= (byte)' ' and <= (byte)'~' and not ((byte)'"' or (byte)'\\');
            text.Append(isPlain ? $"{(char)one}" : $"\\x{one:x2}");
        }

        return key.Length > KeyBytesShown ? $"{text}..." : $"{text}";
    }
}
