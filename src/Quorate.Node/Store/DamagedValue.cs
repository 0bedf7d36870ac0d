using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>A value that cannot be read from its segment file. Only <c>ValueRepairer</c> updates this object.</summary>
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

    /// <summary>Records the result of a repair attempt, and wakes the readers that wait for the value.</summary>
    public void Become(RepairState state, byte[]? copy = null)
    {
        lock (_changed)
        {
            _copy = copy;
            _state = state;
            Monitor.PulseAll(_changed);
        }
    }

    /// <summary>Blocks until the first attempt to repair the value has ended, for a few seconds at most.</summary>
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
    /// <summary>The damage has been found, and the first repair attempt has not ended yet.</summary>
    Found,

    /// <summary>
    /// No peer has sent an intact copy, but one may exist on a member that is unreachable, is lagging, or runs a
    /// version too old to send values.
    /// </summary>
    Unavailable,

    /// <summary>No member has an intact copy of the value.</summary>
    Lost,

    /// <summary>A verified copy is in memory.</summary>
    Recovered,

    /// <summary>The value needs no repair, because compaction has removed that version of the key.</summary>
    Compacted,
}
