using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// Counts transaction conflicts and keeps the most recent ones, for operators. Every member applies every commit, so
/// this covers the whole cluster, but it is not replicated and affects no decision. Bounded and thread-safe.
/// </summary>
public sealed class ConflictBook
{
    private const int RecentMax = 100;
    private const int PrefixesMax = 1000;
    private const int PrefixBytesMax = 64;
    private const int KeyBytesMax = 256;
    private const int WinnersMax = 4096;

    private readonly Lock _gate = new();
    private readonly Queue<LabelledConflict> _recent = new();
    private readonly SortedDictionary<ReadOnlyMemory<byte>, long> _prefixes = new(KeyRange.Order);
    private (Revision Revision, string Label)[]? _winners;
    private long _commits;
    private long _conflicts;

    /// <summary>
    /// Adds two labels to a conflict: that of the failed transaction and, if known, that of the transaction whose write
    /// caused the conflict.
    /// </summary>
    public LabelledConflict Label(Conflict conflict, string label)
    {
        ArgumentNullException.ThrowIfNull(conflict);
        lock (_gate)
        {
            var winner = _winners?[conflict.Revision.Value % WinnersMax] ?? default;
            return new LabelledConflict(conflict, label, winner.Revision == conflict.Revision ? winner.Label : "");
        }
    }

    /// <summary>Records that a transaction failed with a conflict.</summary>
    public void Count(Conflict conflict, string label)
    {
        ArgumentNullException.ThrowIfNull(conflict);
        var span = new KeySpan(Cut(conflict.Span.Key), Cut(conflict.Span.RangeEnd));
        var kept = Label(conflict with { Span = span, Key = Cut(conflict.Key) }, label);
        var prefix = PrefixOf(kept.Conflict.Key);
        lock (_gate)
        {
            _conflicts++;
            if (_prefixes.Count >= PrefixesMax && !_prefixes.ContainsKey(prefix))
            {
                // The table is full, so further prefixes are counted together under the empty one.
                prefix = default;
            }

            _prefixes[prefix] = _prefixes.GetValueOrDefault(prefix) + 1;
            _recent.Enqueue(kept);
            if (_recent.Count > RecentMax)
            {
                _recent.Dequeue();
            }
        }
    }

    /// <summary>Returns the current statistics.</summary>
    public ConflictReport Report()
    {
        lock (_gate)
        {
            return new ConflictReport(
                _commits, _conflicts, [.. _prefixes.OrderByDescending(static pair => pair.Value)],
                [.. _recent.Reverse()]);
        }
    }

    /// <inheritdoc cref="IApplySink.CommitJudged"/>
    internal void OnCommitDecided(string label, in ApplyResult result, bool hasWritten)
    {
        if (result.Conflict is { } conflict)
        {
            Count(conflict, label);
            return;
        }

        lock (_gate)
        {
            _commits += result.Error == ApplyError.None ? 1 : 0;
            if (hasWritten && label.Length > 0)
            {
                // Remember who wrote this revision, so that a later conflict with it can name the winning transaction.
                _winners ??= new (Revision, string)[WinnersMax];
                _winners[result.Revision.Value % WinnersMax] = (result.Revision, label);
            }
        }
    }

    private static ReadOnlyMemory<byte> Cut(ReadOnlyMemory<byte> key) =>
        key.Length <= KeyBytesMax ? key : key[..KeyBytesMax].ToArray();

    private static ReadOnlyMemory<byte> PrefixOf(ReadOnlyMemory<byte> key)
    {
        key = key[..Math.Min(key.Length, PrefixBytesMax)];
        var slash = key.Span.LastIndexOf((byte)'/');
        return slash >= 0 ? key[..(slash + 1)] : key;
    }
}
