namespace Quorate.Mvcc;

/// <summary>
/// Validates a snapshot and writes its keys and values to segment files as its bytes arrive. It builds no state
/// machine, so it needs memory only for the other tables, such as leases and users, and the index of one segment. After
/// an exception it can only be disposed.
/// </summary>
internal sealed class CheckpointImport : IVersionSink, IDisposable
{
    private readonly List<SegmentInfo> _segments = [];
    private readonly SegmentWriter _writer;
    private readonly StateReader _reader;
    private long _rows;

    /// <param name="options">
    /// The settings, including the record store, of the state machine that will load the imported checkpoint.
    /// </param>
    public CheckpointImport(StateMachineOptions options)
    {
        _writer = new SegmentWriter(options, segment => _segments.Add(segment.Info));
        _reader = new StateReader(options, this);
    }

    /// <summary>The number of snapshot bytes received so far.</summary>
    public long Length { get; private set; }

    /// <summary>Processes the next bytes of the snapshot.</summary>
    /// <exception cref="StateFormatException">They are damaged, or from a later version.</exception>
    public void Feed(ReadOnlySpan<byte> bytes)
    {
        _reader.Feed(bytes);
        Length += bytes.Length;
    }

    /// <summary>
    /// Finishes the last segment file, and returns the checkpoint's root (its segment list, metadata and tables). Save
    /// the root before disposing the import, or the segment files are deleted.
    /// </summary>
    /// <exception cref="StateFormatException">The snapshot is truncated.</exception>
    public CheckpointRoot Complete()
    {
        _reader.Complete();
        _writer.Seal();
        return new CheckpointRoot(_segments, _reader.Meta, _reader.Tables);
    }

    /// <inheritdoc/>
    public void Dispose() => _writer.Dispose();

    void IVersionSink.Add(in KvRow row) => _writer.Add(
        new SegmentRow { Version = row, ValueLength = row.Value.Length, Checksum = StateFormat.Checksum(0, row.Value) },
        row.Value,
        ++_rows);
}
