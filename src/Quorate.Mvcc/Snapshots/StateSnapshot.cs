using System.Buffers;

namespace Quorate.Mvcc;

/// <summary>
/// Serializes a snapshot of the state. The thread that applies writes creates it in O(1) time, and one other thread
/// then calls <c>WriteNext</c> while writes continue. It scans the records of a read view once, and omits compacted
/// versions. All replicas produce identical bytes at the same log index; see docs/format/state.md.
/// </summary>
public sealed class StateSnapshot : IDisposable
{
    private readonly ReadView _view;
    private readonly StateEncoder _encoder;
    private readonly ValueReader _values;
    private RecordScan _records;

    internal StateSnapshot(ReadView view)
    {
        _view = view;
        _encoder = new StateEncoder(MetaRow.Of(view.Root), view.Root.Tables, WriteRecords);
        _values = ValueReader.ForScan(view.Root.Segments);
        _records = new RecordScan(view.Root.Records);
    }

    /// <summary>The last entry in the snapshot.</summary>
    public AppliedId Applied => _view.Applied;

    /// <summary>The store's revision in the snapshot.</summary>
    public Revision Revision => _view.Revision;

    /// <summary>The rolling hash at <see cref="Applied"/>.</summary>
    public ulong Hash => _view.Hash;

    /// <summary>The member table in the snapshot.</summary>
    public MemberTable Members => _view.Members;

    /// <summary>
    /// Writes about <paramref name="bytesMax"/> more bytes of the snapshot, without splitting a record. A call may
    /// write nothing if all the records that it scans are compacted.
    /// </summary>
    /// <returns>False when nothing is left; such a call has written nothing.</returns>
    public bool WriteNext(IBufferWriter<byte> target, int bytesMax)
    {
        ArgumentNullException.ThrowIfNull(target);
        ArgumentOutOfRangeException.ThrowIfLessThan(bytesMax, 1);
        return _encoder.WriteNext(target, bytesMax);
    }

    /// <summary>Releases the snapshot's memory.</summary>
    public void Dispose()
    {
        _values.Dispose();
        _view.Dispose();
    }

    // Writes records until bytesMax bytes have been scanned. Compacted records are skipped, but count toward that
    // limit. Returns false once the scan reaches the end.
    private unsafe bool WriteRecords(StateWriter writer, IBufferWriter<byte> target, int bytesMax)
    {
        var floors = _view.Root.Floors;
        var read = 0L;
        while (read < bytesMax)
        {
            var record = _records.Next();
            if (record is null)
            {
                return false;
            }

            read += record->Cost;
            if (floors.Keeps(record))
            {
                var stamp = _view.Root.Authors.Unpack(record);
                writer.WriteVersion(target, KvRow.Of(record, _values.Read(record)) with { Stamp = stamp });
            }
        }

        return true;
    }
}
