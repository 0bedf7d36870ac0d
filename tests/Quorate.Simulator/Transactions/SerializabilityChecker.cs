namespace Quorate.Simulator;

/// <summary>
/// Judges a history of transactions for strict serializability, by what clients saw and nothing else. The revisions
/// that they were told claim a serial order. The checker runs the transactions in it, one at a time, on a sorted map:
/// each must have read what stands there at its turn, and none may stand before one that ended before it began.
/// </summary>
/// <remarks>
/// Nobody else writes, so a revision that no client was told of is a commit that was applied twice, or although it was
/// refused. A conflict must name a revision that did change what was read.
/// </remarks>
public sealed class SerializabilityChecker
{
    private readonly SortedList<string, TxnRow> _state = new(StringComparer.Ordinal);
    private readonly Dictionary<long, List<string>> _changed = [];

    private SerializabilityChecker()
    {
    }

    /// <summary>The first anomaly of a history, as a sentence; null when there is none.</summary>
    /// <param name="history">All transactions.</param>
    /// <param name="firstRevision">The store's revision before them.</param>
    public static string? FindAnomaly(IReadOnlyCollection<TxnRecord> history, long firstRevision = 1)
    {
        var checker = new SerializabilityChecker();
        return checker.Replay(history, firstRevision) ?? checker.JudgeConflicts(history) ?? JudgeRealTime(history);
    }

    // One that wrote nothing stands right behind the revision that it has read.
    private static long PlaceOf(TxnRecord txn) => txn.End == TxnEnd.Committed ? 2 * txn.Revision : (2 * txn.Base) + 1;

    private static string? JudgeRealTime(IEnumerable<TxnRecord> history)
    {
        TxnRecord? latest = null;
        var strict = history.Where(static txn => txn.IsFresh || txn.End == TxnEnd.Committed);
        foreach (var txn in strict.OrderBy(PlaceOf).ThenBy(static txn => txn.Invoked))
        {
            if (txn.Returned < latest?.Invoked)
            {
                return $"{latest} stands before {txn}, which had ended when it began";
            }

            latest = txn.Invoked < latest?.Invoked ? latest : txn;
        }

        return null;
    }

    private string? Replay(IEnumerable<TxnRecord> history, long revision)
    {
        foreach (var txn in history.OrderBy(PlaceOf))
        {
            var commits = txn.End == TxnEnd.Committed;
            if ((commits ? txn.Revision - 1 : txn.Base) != revision)
            {
                return $"the acknowledged commits lead to revision {revision}, and then comes {txn}";
            }

            if (JudgeReads(txn) is { } anomaly)
            {
                return anomaly;
            }

            if (commits)
            {
                Write(txn, ++revision);
            }
        }

        return null;
    }

    private string? JudgeReads(TxnRecord txn)
    {
        foreach (var (span, rows) in txn.Reads)
        {
            var serial = _state.Values.Where(row => span.Contains(row.Key));
            if (!serial.SequenceEqual(rows))
            {
                return $"{txn} has read [{string.Join(", ", rows)}] from {span.Low} on, "
                    + $"but at its turn there is [{string.Join(", ", serial)}]";
            }

            if (span.Contains(TxnProgram.Bank.Low) && span.Contains(TxnProgram.Bank.High)
                && rows.Where(static row => TxnProgram.Bank.Contains(row.Key)).Sum(static row => row.Value) != 0)
            {
                return $"{txn} has found that the total of the bank has changed";
            }
        }

        return null;
    }

    private void Write(TxnRecord txn, long revision)
    {
        var changed = _changed[revision] = [.. txn.Removes.SelectMany(span => _state.Keys.Where(span.Contains))];
        changed.ForEach(key => _state.Remove(key));
        txn.Puts.ForEach(put => Set(put.Key, put.Value));
        txn.Adjusts.ForEach(adjust => Set(adjust.Key, _state.GetValueOrDefault(adjust.Key).Value + adjust.Delta));

        void Set(string key, long value)
        {
            _state[key] = new TxnRow(key, value, revision);
            changed.Add(key);
        }
    }

    private string? JudgeConflicts(IEnumerable<TxnRecord> history) =>
        history.FirstOrDefault(txn => txn.End == TxnEnd.Conflict && !HasLost(txn)) is { } wronged
            ? $"{wronged}, but that revision has changed nothing that it had read"
            : null;

    private bool HasLost(TxnRecord txn) => txn.Revision > txn.Base
        && _changed.TryGetValue(txn.Revision, out var keys)
        && txn.Reads.Exists(read => keys.Exists(read.Span.Contains));
}
