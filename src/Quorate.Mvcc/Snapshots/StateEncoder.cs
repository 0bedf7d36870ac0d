using System.Buffers;

namespace Quorate.Mvcc;

/// <summary>Encodes a whole state in bounded steps; see docs/format/state.md.</summary>
/// <param name="meta">The state's metadata, such as its feature level.</param>
/// <param name="tables">The replicated tables, apart from the key table.</param>
/// <param name="versions">
/// Writes the next key versions, up to roughly the given number of bytes, and returns whether there may be more. If
/// null, the key table is left empty.
/// </param>
internal sealed class StateEncoder(
    MetaRow meta, ReplicatedTables tables, Func<StateWriter, IBufferWriter<byte>, int, bool>? versions)
{
    private readonly StateWriter _writer = new();
    private Stage _stage;
    private int _table;
    private int _row;

    private enum Stage
    {
        Head,
        Records,
        Tables,
        Done,
    }

    /// <inheritdoc cref="StateSnapshot.WriteNext"/>
    public bool WriteNext(IBufferWriter<byte> target, int bytesMax)
    {
        switch (_stage)
        {
            case Stage.Head:
                _writer.BeginState(target, meta);
                _stage = Stage.Records;
                return true;
            case Stage.Records:
                var hasMoreVersions = versions?.Invoke(_writer, target, bytesMax) ?? false;
                if (!hasMoreVersions)
                {
                    _writer.EndTable(target);
                    _stage = Stage.Tables;
                }

                return true;
            case Stage.Tables:
                var hasMoreTables = WriteTables(target, bytesMax);
                if (!hasMoreTables)
                {
                    _writer.End(target);
                    _stage = Stage.Done;
                }

                return true;
            default:
                return false;
        }
    }

    // Returns whether there is more to write. A table that needs a higher feature level than the cluster's is skipped,
    // because no node uses it yet.
    private bool WriteTables(IBufferWriter<byte> target, int bytesMax)
    {
        var written = 0;
        for (; _table < tables.Count; _table++, _row = 0)
        {
            var table = tables[_table];
            if (table.Level > meta.FeatureLevel)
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
                // Never stop before the first row, or the next call would begin the table again.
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
