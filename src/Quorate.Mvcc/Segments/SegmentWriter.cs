namespace Quorate.Mvcc;

/// <summary>
/// Writes key versions to new segment files, in revision order. The writer keeps the files open, which prevents their
/// deletion, until it is disposed or <c>ReleaseOwnership</c> passes them to the caller. After an exception it can only
/// be disposed.
/// </summary>
/// <param name="options">The record store, and the size of a segment.</param>
/// <param name="onSealed">Called with each segment that is complete and durable.</param>
internal sealed class SegmentWriter(StateMachineOptions options, Action<Segment> onSealed) : IDisposable
{
    private readonly List<ISegmentFile> _created = [];
    private readonly NativeBuffer<byte> _values = new();
    private readonly NativeBuffer<byte> _index = new();
    private readonly NativeBuffer<int> _offsets = new();
    private readonly NativeBuffer<long> _rows = new();
    private ISegmentFile? _file;
    private (string? Path, int Bytes) _linked;
    private int _valuesEnd;
    private long _firstRevision;

    /// <summary>How many bytes are written and synced at a time. A large fsync would delay the WAL's fsyncs.</summary>
    public int PieceBytes { get; set; } = 1 << 20;

    /// <summary>Adds a key version to the segment file being written.</summary>
    /// <param name="row">The version's entry for the segment file's index.</param>
    /// <param name="value">Its value.</param>
    /// <param name="number">The value's sequence number in the store; see <see cref="Record.Row"/>.</param>
    /// <param name="link">A copy of the value in a WAL file that may be used instead of writing it.</param>
    /// <returns>True if the segment refers to the copy in the WAL file, and false if it stores the value.</returns>
    public bool Add(in SegmentRow row, ReadOnlySpan<byte> value, long number, ValueLink? link = null)
    {
        // A segment can refer to large values in one WAL file instead of copying them. Start a new segment if this
        // value is in a WAL file, and the current segment either:
        // - already refers to a different WAL file, or
        // - refers to none yet and is over half full. It could fill up before all values of this WAL file are added,
        //   and two segments would then share that file.
        if (link is not null && link.Path != _linked.Path
            && (_linked.Path is not null || _valuesEnd + _index.Length > options.SegmentBytes / 2))
        {
            Seal();
        }

        if (_file is null)
        {
            _file = options.Store!.Create();
            _created.Add(_file);
            SegmentInfo.Magic.CopyTo(_values.Append(SegmentInfo.Magic.Length));
            _valuesEnd = SegmentInfo.Magic.Length;
            _firstRevision = row.Version.ModRevision;
        }

        _offsets.Add(_valuesEnd);
        _rows.Add(number);
        row.Write(_index.Append(row.Length));
        // A linked value stays in the WAL file. It has an offset here, but does not count toward the segment's size.
        var isLinked = link is not null && _file.TryLink(_valuesEnd, value, link);
        if (!isLinked)
        {
            value.CopyTo(_values.Append(value.Length));
        }

        _linked = (link?.Path ?? _linked.Path, _linked.Bytes + (isLinked ? value.Length : 0));
        _valuesEnd += value.Length;
        var unlinkedBytes = _valuesEnd - _linked.Bytes + _index.Length;
        if (unlinkedBytes >= options.SegmentBytes)
        {
            Seal();
        }
        else if (_values.Length >= PieceBytes)
        {
            Write(_file, _values);
        }

        return isLinked;
    }

    /// <summary>Completes the current segment, if there is one. The next version begins another.</summary>
    public void Seal()
    {
        if (_file is not { } file)
        {
            return;
        }

        var rows = _rows.Span;
        var info = new SegmentInfo(
            file.Id,
            rows.Length,
            _valuesEnd,
            _index.Length,
            StateFormat.Checksum(0, _index.Span),
            LiveBytes: _valuesEnd - SegmentInfo.Magic.Length + _index.Length);
        var segment = new Segment(
            file,
            info,
            _firstRevision,
            rows[0],
            rows[^1] - rows[0] == rows.Length - 1 ? null : rows.ToArray(),
            _offsets.Span.ToArray());
        Write(file, _values);
        Write(file, _index);
        file.Complete();
        _offsets.Clear();
        _rows.Clear();
        _file = null;
        _linked = default;
        onSealed(segment);
    }

    /// <summary>Hands the files of all sealed segments over to the caller.</summary>
    public void ReleaseOwnership() => _created.Clear();

    /// <inheritdoc/>
    public void Dispose()
    {
        _created.ForEach(static file => file.Dispose());
        _created.Clear();
        _values.Dispose();
        _index.Dispose();
        _offsets.Dispose();
        _rows.Dispose();
    }

    // Writes and syncs the buffer in pieces of PieceBytes. A shorter piece at the end is merged into the one before it,
    // to save an fsync.
    private void Write(ISegmentFile file, NativeBuffer<byte> buffer)
    {
        for (var rest = buffer.Span; !rest.IsEmpty;)
        {
            var length = rest.Length < 2L * PieceBytes ? rest.Length : PieceBytes;
            file.Append(rest[..length]);
            rest = rest[length..];
        }

        buffer.Clear();
    }
}
