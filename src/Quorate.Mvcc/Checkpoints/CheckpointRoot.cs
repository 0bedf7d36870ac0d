using System.Buffers;
using System.Buffers.Binary;

namespace Quorate.Mvcc;

/// <summary>
/// The content of a checkpoint's snapshot file: the list of its segments, followed by the state without its keys; see
/// docs/format/segment.md.
/// </summary>
/// <param name="Segments">The segments, in revision order.</param>
/// <param name="Meta">The fields of the state.</param>
/// <param name="Tables">Its tables, apart from the keys.</param>
internal sealed record CheckpointRoot(IReadOnlyList<SegmentInfo> Segments, MetaRow Meta, ReplicatedTables Tables)
{
    private const int HeaderBytes = 12;
    private const int EntryBytes = 36;
    private const int StepBytes = 64 << 10;

    /// <summary>
    /// Fills a buffer with the next bytes, and returns how many were read. It reads fewer only at the end of the input.
    /// </summary>
    public delegate int Source(Span<byte> target);

    /// <summary>The size of all its segment files.</summary>
    public long SegmentBytes => Segments.Sum(static segment => segment.FileBytes);

    private static ReadOnlySpan<byte> Magic => "QRMCHKP1"u8;

    /// <summary>Reads only the list of segment files from a checkpoint's snapshot file.</summary>
    /// <returns>Null if the content is not a checkpoint, such as a full snapshot from format 3 or earlier.</returns>
    /// <exception cref="StateFormatException">The list is invalid.</exception>
    public static List<SegmentInfo>? ReadSegments(Source source)
    {
        Span<byte> bytes = stackalloc byte[EntryBytes];
        if (source(bytes[..HeaderBytes]) < HeaderBytes || !bytes.StartsWith(Magic))
        {
            return null;
        }

        var segments = new List<SegmentInfo>();
        for (var left = BinaryPrimitives.ReadUInt32LittleEndian(bytes[Magic.Length..]); left > 0; left--)
        {
            Require(source(bytes) == EntryBytes);
            var segment = new SegmentInfo(
                BinaryPrimitives.ReadUInt64LittleEndian(bytes),
                BinaryPrimitives.ReadInt32LittleEndian(bytes[8..]),
                BinaryPrimitives.ReadInt32LittleEndian(bytes[12..]),
                BinaryPrimitives.ReadInt32LittleEndian(bytes[16..]),
                BinaryPrimitives.ReadUInt32LittleEndian(bytes[20..]),
                BinaryPrimitives.ReadInt64LittleEndian(bytes[24..]));
            var deadBytes = BinaryPrimitives.ReadInt32LittleEndian(bytes[32..]);
            Require(segment is { Rows: > 0, IndexOffset: > 0 } && segment.IndexBytes > segment.Rows);
            Require(deadBytes == 0 || deadBytes == (segment.Rows + 7) / 8);
            var dead = new byte[deadBytes];
            Require(source(dead) == deadBytes);
            segments.Add(segment with { Dead = dead });
        }

        return segments;
    }

    /// <summary>Reads a checkpoint's whole snapshot file: the list of segment files, and the state.</summary>
    /// <returns>Null if the content is not a checkpoint.</returns>
    /// <exception cref="StateFormatException">It is invalid, or from a later version.</exception>
    public static CheckpointRoot? Read(Source source, StateMachineOptions options)
    {
        if (ReadSegments(source) is not { } segments)
        {
            return null;
        }

        var state = new StateReader(options, versions: null);
        var buffer = new byte[StepBytes];
        for (var read = source(buffer); read > 0; read = source(buffer))
        {
            state.Feed(buffer.AsSpan(0, read));
        }

        state.Complete();
        return new CheckpointRoot(segments, state.Meta, state.Tables);
    }

    /// <summary>
    /// Encodes the segment list and then the tables, in pieces. Each piece is valid until the next one is requested.
    /// </summary>
    public IEnumerable<ReadOnlyMemory<byte>> Encode()
    {
        var bytes = new byte[EntryBytes];
        Magic.CopyTo(bytes);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(Magic.Length), Segments.Count);
        yield return bytes.AsMemory(0, HeaderBytes);
        foreach (var segment in Segments)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(bytes, segment.Id);
            BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(8), segment.Rows);
            BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(12), segment.IndexOffset);
            BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(16), segment.IndexBytes);
            BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(20), segment.IndexChecksum);
            BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(24), segment.LiveBytes);
            BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(32), segment.Dead.Length);
            yield return bytes;
            yield return segment.Dead;
        }

        foreach (var piece in EncodeTables())
        {
            yield return piece;
        }
    }

    /// <summary>Returns the size in bytes that a full snapshot of this state would have, including its keys.</summary>
    public long MeasureSnapshot() => EncodeTables().Sum(static piece => (long)piece.Length)
        + Segments.Sum(static segment => SegmentRow.ToSnapshotBytes(segment.LiveBytes, segment.LiveRows));

    private static void Require(bool holds)
    {
        if (!holds)
        {
            throw new StateFormatException("The checkpoint's list of segments is invalid.");
        }
    }

    private IEnumerable<ReadOnlyMemory<byte>> EncodeTables()
    {
        var encoder = new StateEncoder(Meta, Tables, versions: null);
        var buffer = new ArrayBufferWriter<byte>();
        while (encoder.WriteNext(buffer, StepBytes / 2))
        {
            yield return buffer.WrittenMemory;
            buffer.ResetWrittenCount();
        }
    }
}
