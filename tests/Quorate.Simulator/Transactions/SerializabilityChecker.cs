namespace Quorate.Simulator;

/// <summary>
/// Checks strict serializability using only what clients observed. It replays the transactions on a sorted map, in the
/// order of their reported revisions. Each transaction's reads must match the map at that point of the replay. If
/// transaction A completed before B began, B must not be ordered before A.
/// </summary>
/// <remarks>
/// There are no other writers, so an unreported revision means that a commit was applied twice, or despite being
/// rejected. A conflict must name a revision that changed the read set.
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

    // A transaction without writes is ordered just after the revision that it read.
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
