using Quorate.Raft;

namespace Quorate.Storage;

/// <content>Replaces a damaged log and state with empty ones; see docs/raft/lost-log.md.</content>
public sealed partial class DataDirectory
{
    // The damaged generation, as long as the identity file still names it. After startup, only the background thread
    // uses this field.
    private IdentityFile? _damaged;

    /// <summary>
    /// Gives the member an empty log under the same identity, after it has lost its log or the snapshot that the log
    /// builds on. The change is atomic, like <see cref="Begin"/>. The old files are kept for inspection.
    /// </summary>
    /// <param name="left">
    /// What is still known of the lost log, including its term and the last entry that it may have held.
    /// </param>
    /// <param name="damage">What was lost.</param>
    /// <param name="log">Settings of the log.</param>
    public void BeginAgain(LogRemains left, DamageException damage, WalOptions log)
    {
        ArgumentNullException.ThrowIfNull(left);
        ArgumentNullException.ThrowIfNull(damage);
        Inventory.ForgetDamaged();
        PrepareEmptyLog(left, log);
        SetDamagedAside();
        _facts.Add(new StorageFact.DamageFound(
            damage.Path, $"{damage.What}; this member restarts with an empty log and catches up from the leader"));
    }

    /// <summary>
    /// Reads the state that can still be trusted after damage. The term and vote come from the WAL's slots. If one slot
    /// is invalid, they come from the WAL itself, provided that it passes the checks of a normal startup.
    /// </summary>
    /// <returns>Null if the latest term and vote may have been lost.</returns>
    /// <exception cref="StorageException">The remaining files cannot be read either.</exception>
    internal LogRemains? ReadRemains()
    {
        if (Wal.ReadRemains(_files, WalPath, Identity.Log, GroupId.First) is { } left)
        {
            return left;
        }

        using var recovery = ReadLog();
        return recovery.ToRemains();
    }

    /// <summary>
    /// Like <see cref="BeginAgain"/>, but the identity file keeps naming the damaged files until the member first has
    /// to write to its new log. Only a peer with an intact state causes such a write, and no vote or entry is
    /// acknowledged before it. If the member stops earlier, the next startup discards the empty log.
    /// </summary>
    internal void AwaitPeer(LogRemains left, DamageException damage, WalOptions log)
    {
        PrepareEmptyLog(left, log);
        _facts.Add(new StorageFact.PeerAwaited(damage));
    }

    /// <summary>
    /// Deletes the damaged files to make space for a leader's snapshot. Returns whether there were any.
    /// </summary>
    internal bool RemoveDamaged()
    {
        SetDamagedAside();
        return Inventory.RemoveDamaged(_content.Life);
    }

    private void PrepareEmptyLog(LogRemains left, WalOptions log)
    {
        // The leader may still count the lost entries as replicated on this member. Move to the next term, so that
        // those earlier acknowledgements no longer count toward a quorum.
        var first = new WalBatch(GroupId.First);
        first.Begin(new WriteId(1), new HardState(left.HardState.Term.Next, NodeId.None));
        var lastHeld = left.LastHeld > LastHeld ? left.LastHeld : LastHeld;
        var content = new IdentityFile(Identity, NextLife()) { LastHeld = lastHeld };
        PrepareLife(content, new DirectoryStart { Log = log, FirstFrame = first }, _peers);
        _damaged = _content;
        _content = content;
    }

    private void SetDamagedAside()
    {
        if (_damaged is { } damaged)
        {
            // Only one damaged generation is kept, so remove any earlier one.
            Inventory.RemoveDamaged(current: damaged.Life);
            AtomicFile.Write(_files, Path, DirectoryInventory.DamagedNameOf(damaged.Life), damaged.ToBytes());
            AtomicFile.Write(_files, Path, IdentityFile.Name, _content.ToBytes());
            _damaged = null;
        }
    }
}
