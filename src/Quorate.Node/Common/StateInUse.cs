using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Holds the current state machine. The apply loop writes to it, and replaces it when a snapshot is installed. Readers
/// on other threads always get the current one.
/// </summary>
internal sealed class StateInUse(StateMachine machine) : IDisposable
{
    private static readonly Revision FirstRevision = new(1);
    private StateMachine _machine = machine;
    private volatile DamageException? _applyBlocker;
    private volatile bool _isMemoryLow;
    private volatile bool _isMemoryExceeded;
    private int _reclaimWaiters;

    /// <summary>Whether apply is waiting, because the next entry needs a value that is damaged.</summary>
    public bool IsApplyBlocked => _applyBlocker is not null;

    /// <summary>Locates the damaged value that apply is waiting for; null if it is not waiting.</summary>
    public DamageException? ApplyBlocker
    {
        get => _applyBlocker;
        set => _applyBlocker = value;
    }

    /// <summary>
    /// Whether memory is so low that a compaction is needed. Read views should then be held only briefly, because they
    /// prevent memory from being freed.
    /// </summary>
    public bool IsMemoryLow
    {
        get => _isMemoryLow;
        set => _isMemoryLow = value;
    }

    /// <summary>Whether the store is above its memory threshold, so that all compacted history must be freed.</summary>
    public bool IsMemoryExceeded
    {
        get => _isMemoryExceeded;
        set => _isMemoryExceeded = value;
    }

    /// <summary>Whether a client is waiting until the space of compacted history has been reclaimed.</summary>
    public bool IsReclaimAwaited => Volatile.Read(ref _reclaimWaiters) > 0;

    /// <summary>The replicated state. Views of it may be opened on any thread.</summary>
    public StateMachine Machine => Volatile.Read(ref _machine);

    /// <summary>
    /// The store's latest state that is visible to readers. Use it only to read the replicated tables. To read keys,
    /// open a read view, which keeps their memory from being freed.
    /// </summary>
    public StoreRoot Root => Machine.Board.CurrentOrNull ?? WithMachine(static store => store.Board.Current);

    /// <summary>The replicated table of cluster members.</summary>
    public MemberTable Members => WithMachine(static store => store.Members);

    /// <summary>
    /// The replicated claims of open transactions: pins, which block compaction, and key reservations, which block
    /// other writers.
    /// </summary>
    public ClaimTable Claims => WithMachine(static store => store.Claims);

    /// <summary>The cluster's feature level, as applied on this member.</summary>
    public uint FeatureLevel => Root.FeatureLevel;

    /// <summary>The store's revision, and that of its last compaction.</summary>
    public (Revision Current, Revision Compact) Revisions =>
        WithMachine(static store => (store.CurrentRevision, store.Board.Current.LastCompaction));

    /// <summary>Whether a write or a compaction has been applied, or a user or role exists.</summary>
    public bool HoldsData => WithMachine(static store =>
        store.CurrentRevision != FirstRevision || store.CompactRevision != Revision.NeverCompacted
        || !store.Board.Current.Tables.Auth.IsEmpty);

    /// <summary>Sets <see cref="IsReclaimAwaited"/> until a wait has ended. Thread-safe.</summary>
    public async Task AwaitReclaimAsync(Task waiting)
    {
        Interlocked.Increment(ref _reclaimWaiters);
        try
        {
            await waiting.ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _reclaimWaiters);
        }
    }

    /// <summary>Opens a read view of the current state, which the caller must dispose. Thread-safe.</summary>
    public ReadView OpenView() => WithMachine(static store => store.OpenView());

    /// <summary>Whether the cluster's feature level allows a command; see <see cref="StateMachine.Allows"/>.</summary>
    public bool Allows(ReadOnlySpan<byte> encodedCommand)
    {
        while (true)
        {
            var machine = Machine;
            try
            {
                return machine.Allows(encodedCommand);
            }
            catch (ObjectDisposedException) when (!ReferenceEquals(machine, Machine))
            {
                // A snapshot has just replaced the state machine. Retry with the new one.
            }
        }
    }

    /// <summary>Replaces the state machine when a snapshot is installed. Only the apply loop calls this.</summary>
    public void Replace(StateMachine next)
    {
        var old = _machine;
        Volatile.Write(ref _machine, next);
        old.Dispose();
    }

    /// <inheritdoc/>
    public void Dispose() => _machine.Dispose();

    private T WithMachine<T>(Func<StateMachine, T> look)
    {
        while (true)
        {
            var machine = Machine;
            try
            {
                return look(machine);
            }
            catch (ObjectDisposedException) when (!ReferenceEquals(machine, Machine))
            {
                // A snapshot has just replaced the state machine. Retry with the new one.
            }
        }
    }
}
