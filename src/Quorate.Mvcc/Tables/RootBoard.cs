namespace Quorate.Mvcc;

/// <summary>
/// Lets the writer publish immutable versions of the store (roots), and lets readers pin one so that its memory is not
/// freed. A reader publishes its pin, issues a full fence, and loads the root; if the root's batch number differs from
/// the pin, it pins again. The writer publishes the root, issues a full fence, and then reads the pins. So either the
/// writer sees the pin, or the reader sees the newer root.
/// </summary>
/// <remarks>After <see cref="Close"/>, pinning fails, and the table is freed when the last pin is released.</remarks>
internal sealed class RootBoard(KvTable table)
{
    private StoreRoot? _current;
    private int _freed;

    public PinTable Pins { get; } = new();

    public KeyIndex Index => table.Index;

    public RevisionLog Log => table.Log;

    /// <summary>The most recently published version of the store.</summary>
    public StoreRoot Current => CurrentOrNull ?? throw Disposed();

    /// <summary>Like <see cref="Current"/>, but null if the state machine is disposed.</summary>
    public StoreRoot? CurrentOrNull => Volatile.Read(ref _current);

    /// <summary>Throws if the state machine is disposed.</summary>
    public void ThrowIfClosed() => _ = Current;

    public void Publish(StoreRoot root)
    {
        Volatile.Write(ref _current, root);
        Interlocked.MemoryBarrier();
    }

    public StoreRoot Pin(out PinTable.Slot slot)
    {
        var root = Current;
        slot = Pins.Take(root.Batch);
        while (!IsSafe(ref root, slot))
        {
        }

        return root;
    }

    /// <summary>
    /// Called after a reader has pinned <c>root</c>, a version of the store, to keep it from being freed. Returns true
    /// if that version is still the newest, which guarantees that the writer will see the pin in time. Otherwise pins
    /// the newest version instead and returns false; the reader must then call this again.
    /// </summary>
    public bool IsSafe(ref StoreRoot root, PinTable.Slot slot)
    {
        var newest = Volatile.Read(ref _current);
        if (newest is null)
        {
            Unpin(slot);
            throw Disposed();
        }

        if (newest.Batch == root.Batch)
        {
            return true;
        }

        root = newest;
        slot.Move(root.Batch);
        return false;
    }

    public void Unpin(PinTable.Slot slot)
    {
        slot.Release();
        if (Volatile.Read(ref _current) is null)
        {
            FreeWhenUnused();
        }
    }

    public void Close()
    {
        Volatile.Write(ref _current, null);
        Interlocked.MemoryBarrier();
        FreeWhenUnused();
    }

    private void FreeWhenUnused()
    {
        var pins = new List<long>();
        Pins.Collect(pins);
        if (pins.Count == 0 && Interlocked.Exchange(ref _freed, 1) == 0)
        {
            table.Dispose();
        }
    }

    private static ObjectDisposedException Disposed() => new("Quorate.Mvcc.StateMachine");
}
