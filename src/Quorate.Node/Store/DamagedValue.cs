using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>A value that cannot be read from its segment file. Only the repairer changes it.</summary>
/// <param name="id">Identifies it to the peers.</param>
/// <param name="name">Its key and revision, for log messages.</param>
internal sealed class DamagedValue(ValueId id, string name)
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(3);

    private readonly object _changed = new();
    private volatile RepairState _state;
    private volatile byte[]? _copy;

    /// <summary>Identifies the value to peers.</summary>
    public ValueId Id => id;

    /// <summary>Its key and revision, for log messages.</summary>
    public string Name => name;

    /// <summary>The progress of the value's repair.</summary>
    public RepairState State => _state;

    /// <summary>A verified copy, once there is one.</summary>
    public byte[]? Copy => _copy;

    /// <summary>Whether the store still needs the value, and no intact copy has been found.</summary>
    public bool IsMissing => _state is not (RepairState.Recovered or RepairState.Compacted);

    /// <summary>Whether the value can be repaired only by copying a peer's whole state.</summary>
    public bool NeedsFullCopy { get; set; }

    /// <summary>Records the result of an attempt to repair it, and wakes the readers that wait.</summary>
    public void Become(RepairState state, byte[]? copy = null)
    {
        lock (_changed)
        {
            _copy = copy;
            _state = state;
            Monitor.PulseAll(_changed);
        }
    }

    /// <summary>Blocks until the first attempt to repair it has ended, for a few seconds at most.</summary>
    public void WaitForRepair()
    {
        lock (_changed)
        {
            if (_state == RepairState.Found)
            {
                Monitor.Wait(_changed, WaitMax);
            }
        }
    }
}

/// <summary>How far the repair of a value has come.</summary>
internal enum RepairState
{
    /// <summary>The first attempt has not ended.</summary>
    Found,

    /// <summary>No copy has arrived, but a member that is unreachable, behind or too old to ask may have one.</summary>
    Unavailable,

    /// <summary>No member has a copy.</summary>
    Lost,

    /// <summary>A verified copy is in memory.</summary>
    Recovered,

    /// <summary>Compaction has removed its version.</summary>
    Compacted,
}
