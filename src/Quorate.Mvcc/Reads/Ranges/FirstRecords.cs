using System.Runtime.ExceptionServices;

namespace Quorate.Mvcc;

/// <summary>Selects the top N records in a sort order. It holds at most 2N, however many are added.</summary>
internal sealed unsafe class FirstRecords(
    SortTarget target, bool descends, int wanted, ValueReader leftValue, ValueReader rightValue)
{
    /// <summary>The largest number of records that a caller may ask for.</summary>
    public const int WantedMax = 1 << 30;

    private readonly List<nint> _records = [];
    private Record* _last;

    /// <summary>The number of records held.</summary>
    public int Count => _records.Count;

    /// <summary>Adds a record, unless it cannot be in the top N.</summary>
    public void Add(Record* record)
    {
        if (_last is not null && Compare(record, _last) >= 0)
        {
            return;
        }

        _records.Add((nint)record);
        if (_records.Count >= 2L * wanted)
        {
            Cut();
            _last = (Record*)_records[^1];
        }
    }

    /// <summary>Returns the top N records, sorted.</summary>
    public List<nint> InOrder()
    {
        Cut();
        return _records;
    }

    /// <summary>
    /// Returns a negative number if <paramref name="left"/> sorts first. Ties are broken by key, so that every node
    /// returns the same order.
    /// </summary>
    public int Compare(Record* left, Record* right)
    {
        var order = target switch
        {
            SortTarget.Version => left->Version.CompareTo(right->Version),
            SortTarget.CreateRevision => left->CreateRevision.CompareTo(right->CreateRevision),
            SortTarget.ModRevision => left->ModRevision.CompareTo(right->ModRevision),
            _ => leftValue.Read(left).SequenceCompareTo(rightValue.Read(right)),
        };
        if (order == 0)
        {
            return Record.Key(left).SequenceCompareTo(Record.Key(right));
        }

        return descends ? -order : order;
    }

    private void Cut()
    {
        try
        {
            _records.Sort((left, right) => Compare((Record*)left, (Record*)right));
        }
        catch (InvalidOperationException wrapped) when (wrapped.InnerException is { } fault)
        {
            // Sort wraps exceptions from the comparer. Unwrap them, so that callers can recognize an unreadable value.
            ExceptionDispatchInfo.Throw(fault);
        }

        if (_records.Count > wanted)
        {
            _records.RemoveRange(wanted, _records.Count - wanted);
        }
    }
}
