using Quorate.Mvcc;

namespace Quorate.Simulator;

/// <summary>
/// Simulates a reader thread in steps: load the newest root, pin it, check that it is still the newest, and read. Apply
/// may run and free memory between any two steps.
/// </summary>
/// <remarks>The steps are those of <see cref="RootBoard.Pin"/>, which one thread would run without a break.</remarks>
internal sealed class SlowReader
{
    private readonly RootBoard _board;
    private StoreRoot _root;
    private PinTable.Slot? _slot;

    public SlowReader(StateMachine machine)
    {
        _board = machine.Board;
        _root = _board.Current;
    }

    public StoreRoot Root => _root;

    /// <summary>Takes the next step; true when the root is pinned and known to be safe.</summary>
    public bool Step()
    {
        if (_slot is { } slot)
        {
            return _board.IsSafe(ref _root, slot);
        }

        _slot = _board.Pins.Take(_root.Batch);
        return false;
    }

    /// <summary>Reads what the pinned root shows.</summary>
    public RangeResult Read(in RangeQuery query) => RangeReader.Read(
        new KvReader(_board.Index, _root.IndexRoot, _root.Segments), query, _root.Revision, _root.CompactRevision);

    /// <summary>Releases its pin, if it has one.</summary>
    public void Unpin()
    {
        if (_slot is { } slot)
        {
            _board.Unpin(slot);
        }
    }
}
