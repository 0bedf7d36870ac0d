using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>Tracks the known damage in one open segment file. Thread-safe.</summary>
/// <remarks>Nothing here is persisted. After a restart, reads and the scrubber find the damage again.</remarks>
internal sealed class SegmentFaults(ulong id, string path)
{
    // The maximum number of damaged values recorded before the repairer starts to scan the file. The limit bounds
    // memory use; the scan finds the remaining ones.
    private const int ValuesBeforeScanMax = 64;

    private readonly Lock _gate = new();
    private readonly SortedDictionary<int, DamagedValue> _values = [];
    private bool _isIndexDamaged;
    private bool _hasScanBegun;
    private volatile bool _needsScan;

    /// <summary>The id of the file.</summary>
    public ulong Id => id;

    /// <summary>The path of the file.</summary>
    public string Path => path;

    /// <summary>Whether damage has been found since all values of the file were last verified.</summary>
    public bool NeedsScan => _needsScan;

    /// <summary>The damaged values, in file order.</summary>
    public DamagedValue[] Values
    {
        get
        {
            lock (_gate)
            {
                return [.. _values.Values];
            }
        }
    }

    /// <summary>
    /// The file's worst known damage. <c>Value</c> means that a value without an intact copy prevents rewriting the
    /// file. Otherwise, <c>Index</c> means that the index is damaged and the file must be rewritten. Values that every
    /// member has lost do not prevent the rewrite of a file with a damaged index.
    /// </summary>
    public SegmentDamage Damage
    {
        get
        {
            lock (_gate)
            {
                return _values.Values.Any(PreventsRewrite) ? SegmentDamage.Value
                    : _isIndexDamaged ? SegmentDamage.Index
                    : SegmentDamage.Recovered;
            }
        }
    }

    /// <summary>The damaged value at an offset, if any.</summary>
    public DamagedValue? Find(int offset)
    {
        lock (_gate)
        {
            return _values.GetValueOrDefault(offset);
        }
    }

    /// <summary>Records a damaged value. Returns true if it is the first one found in this file.</summary>
    public bool AddValue(int offset, DamagedValue value)
    {
        lock (_gate)
        {
            if (!_hasScanBegun && _values.Count >= ValuesBeforeScanMax)
            {
                // The pending scan of the file will find this value again.
                return false;
            }

            if (!_values.TryAdd(offset, value))
            {
                return false;
            }

            _needsScan = true;
            return _values.Count == 1;
        }
    }

    /// <summary>Records that the file's index is damaged. Returns false if that was already known.</summary>
    public bool AddIndex()
    {
        lock (_gate)
        {
            var isNew = !_isIndexDamaged;
            _isIndexDamaged = true;
            _needsScan |= isNew;
            return isNew;
        }
    }

    /// <summary>Records that the repairer has started to verify all values of the file.</summary>
    public void BeginScan()
    {
        lock (_gate)
        {
            _hasScanBegun = true;
        }
    }

    /// <summary>Records that the repairer has verified all values of the file.</summary>
    public void EndScan()
    {
        lock (_gate)
        {
            _needsScan = false;
        }
    }

    private bool PreventsRewrite(DamagedValue value) =>
        value.IsMissing && !(_isIndexDamaged && value.State == RepairState.Lost);
}
