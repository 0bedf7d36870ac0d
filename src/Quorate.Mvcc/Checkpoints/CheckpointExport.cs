using System.Buffers;

namespace Quorate.Mvcc;

/// <summary>
/// Converts a checkpoint to the snapshot format that members exchange (docs/format/state.md). The output is identical
/// to a <see cref="StateSnapshot"/> taken at the same log index. Only one segment file's index is in memory at a time,
/// and every value is verified.
/// </summary>
internal sealed class CheckpointExport : IDisposable
{
    private readonly Checkpoint _checkpoint;
    private readonly StateEncoder _encoder;
    private readonly SegmentIndex _index = new();
    private SegmentReader _values = new(SegmentReader.ScanBytes);
    private int _segment = -1;

    /// <param name="checkpoint">The checkpoint to export. This object takes ownership.</param>
    public CheckpointExport(Checkpoint checkpoint)
    {
        _checkpoint = checkpoint;
        _encoder = new StateEncoder(checkpoint.Root.Meta, checkpoint.Root.Tables, WriteVersions);
        Length = checkpoint.Root.MeasureSnapshot();
    }

    /// <summary>The length of the snapshot.</summary>
    public long Length { get; }

    /// <inheritdoc cref="StateSnapshot.WriteNext"/>
    public bool WriteNext(IBufferWriter<byte> target, int bytesMax) => _encoder.WriteNext(target, bytesMax);

    /// <inheritdoc/>
    public void Dispose()
    {
        _values.Dispose();
        _index.Dispose();
        _checkpoint.Dispose();
    }

    // Writes the next key versions, and returns false after the last segment file. It skips dead versions, which are
    // compacted but still in their file.
    private bool WriteVersions(StateWriter writer, IBufferWriter<byte> target, int bytesMax)
    {
        var segments = _checkpoint.Root.Segments;
        if (!_index.HasNext)
        {
            _segment++;
            if (_segment == segments.Count)
            {
                return false;
            }

            _index.Load(_checkpoint.Files[_segment], segments[_segment]);
        }

        for (var read = 0L; read < bytesMax && _index.HasNext;)
        {
            var isDead = segments[_segment].IsDead(_index.Ordinal);
            var offset = _index.ValueOffset;
            var row = _index.Next();
            read += row.Length + (isDead ? 0 : row.ValueLength);
            if (!isDead)
            {
                var value = _values.Read(_checkpoint.Files[_segment], offset, row);
                writer.WriteVersion(target, row.Version with { Value = value });
            }
        }

        return true;
    }
}
