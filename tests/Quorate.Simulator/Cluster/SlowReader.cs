using Quorate.Mvcc;

namespace Quorate.Simulator;

/// <summary>
/// Simulates a reader thread one step at a time. The reader loads the newest version of the store's state (a <see
/// cref="StoreRoot"/>), pins it so that its memory is not freed, checks that it is still the newest, and reads. The
/// apply loop may run and free memory between any two steps.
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

    /// <summary>Takes the next step. Returns true once the loaded state can no longer be freed.</summary>
    public bool Step()
    {
        if (_slot is { } slot)
        {
            return _board.IsSafe(ref _root, slot);
        }

        _slot = _board.Pins.Take(_root.Batch);
        return false;
    }

    /// <summary>Reads a range from the state that this reader holds.</summary>
    public RangeResult Read(in RangeQuery query) => RangeReader.Read(
        new KvReader(_board.Index, _root.IndexRoot, _root.Segments), query, _root.Revision, _root.CompactRevision);

    /// <summary>Releases the state that this reader holds, if any, so that its memory can be freed.</summary>
    public void Unpin()
    {
        if (_slot is { } slot)
        {
            _board.Unpin(slot);
        }
    }
}
