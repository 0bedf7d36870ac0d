using System.Buffers;

namespace Quorate.Mvcc;

/// <summary>
/// A snapshot being written: begun in O(1) by the writer, then drained from one other thread beside the writes. Its
/// bytes are identical on all replicas at an equal index; see docs/format/state.md. One scan of the records of a pinned
/// root, which leaves out what the replicated compact revision has given up.
/// </summary>
public sealed class StateSnapshot : IDisposable
{
    private readonly ReadView _view;
    private readonly StateWriter _writer = new();
    private Stage _stage;
    private RecordScan _records;
    private int _table;
    private int _row;

    internal StateSnapshot(ReadView view)
    {
        _view = view;
        _records = new RecordScan(view.Root.Records);
    }

    private enum Stage
    {
        Head,
        Records,
        Tables,
        Done,
    }

    /// <summary>The last entry in the snapshot.</summary>
    public AppliedId Applied => _view.Applied;

    /// <summary>The store's revision in the snapshot.</summary>
    public Revision Revision => _view.Revision;

    /// <summary>The rolling hash at that entry.</summary>
    public ulong Hash => _view.Hash;

    /// <summary>The replicated members in the snapshot.</summary>
    public MemberTable Members => _view.Members;

    /// <summary>
    /// Writes the next bytes, about <paramref name="bytesMax"/> of them: one record is never split, and a call that
    /// only passes over compacted records writes none.
    /// </summary>
    /// <returns>False when nothing is left; such a call has written nothing.</returns>
    public bool WriteNext(IBufferWriter<byte> target, int bytesMax)
    {
        ArgumentNullException.ThrowIfNull(target);
        ArgumentOutOfRangeException.ThrowIfLessThan(bytesMax, 1);
        switch (_stage)
        {
            case Stage.Head:
                _writer.BeginState(target, MetaRow.Of(_view.Root));
                _stage = Stage.Records;
                return true;
            case Stage.Records:
                if (!WriteRecords(target, bytesMax))
                {
                    _writer.EndTable(target);
                    _stage = Stage.Tables;
                }

                return true;
            case Stage.Tables:
                if (!WriteTables(target, bytesMax))
                {
                    _writer.End(target);
                    _stage = Stage.Done;
                }

                return true;
            default:
                return false;
        }
    }

    /// <summary>Lets go of the snapshot's memory.</summary>
    public void Dispose() => _view.Dispose();

    // Bounded by what is read, not only by what is written. Returns whether there are more.
    private unsafe bool WriteRecords(IBufferWriter<byte> target, int bytesMax)
    {
        var compact = _view.Root.CompactRevision.Value;
        var read = 0L;
        while (read < bytesMax)
        {
            var record = _records.Next();
            if (record is null)
            {
                return false;
            }

            read += record->Bytes;
            if (Record.IsKept(record, compact))
            {
                _writer.WriteVersion(target, Record.Show(record), record->SubRevision, record->IsTombstone);
            }
        }

        return true;
    }

    // A table of a later level than the one in force is not there yet, on any node. Returns whether there are more.
    private bool WriteTables(IBufferWriter<byte> target, int bytesMax)
    {
        var root = _view.Root;
        var written = 0;
        for (; _table < root.Tables.Count; _table++, _row = 0)
        {
            var table = root.Tables[_table];
            if (table.Level > root.FeatureLevel)
            {
                continue;
            }

            if (written >= bytesMax)
            {
                return true;
            }

            if (_row == 0)
            {
                _writer.BeginTable(target, table.Name, table.Version);
            }

            for (; _row < table.Rows; _row++)
            {
                if (_row > 0 && written >= bytesMax)
                {
                    return true;
                }

                written += _writer.WriteRow(target, table, _row);
            }

            _writer.EndTable(target);
        }

        return false;
    }
}
