using Microsoft.Extensions.Logging;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>The only place that logs storage events. It also tracks damaged files for the status.</summary>
internal sealed class StorageLogger(ILogger logger, NodeMetrics metrics)
{
    private readonly Lock _gate = new();
    private DamageReport? _damage;

    /// <summary>The damaged files that were found; null when there were none. Thread-safe.</summary>
    public DamageReport? Damage
    {
        get
        {
            lock (_gate)
            {
                return _damage;
            }
        }
    }

    public void Log(IReadOnlyList<StorageFact> facts)
    {
        foreach (var fact in facts)
        {
            Log(fact);
        }
    }

    // An event without a message of its own is a warning (StorageRemarkable) if an operator should know about it.
    private void Log(StorageFact fact)
    {
        switch (fact)
        {
            case StorageFact.WalTailCut cut:
                logger.TailCut(cut.Path, cut.Offset);
                break;
            case StorageFact.WalGap gap:
                logger.WalGap(gap.Warning);
                break;
            case StorageFact.UnknownFile unknown:
                logger.UnknownFile(unknown.Path);
                break;
            case StorageFact.DamageFound damage:
                RecordDamage(damage.Path);
                logger.DamageFound(damage.Path, damage.Because);
                break;
            case StorageFact.DamageMended repaired:
                RecordDamage(repaired.Path);
                logger.DamageMended(repaired.Path, repaired.Because);
                break;
            case StorageFact.SegmentDamaged { IsValue: true } damage:
                RecordDamage(damage.Path);
                logger.SegmentValueDamaged(damage.Path, damage.Because);
                break;
            case StorageFact.SegmentDamaged damage:
                RecordDamage(damage.Path);
                logger.SegmentIndexDamaged(damage.Path, damage.Because);
                break;
            case StorageFact.SnapshotNotStored { Cause: var cause }:
                RecordDamage(cause.Path);
                logger.SnapshotNotStored(cause.Path, cause.What);
                break;
            case StorageFact.WalPrefixSkipped { MayBeStale: false } prefix:
                // Leftover files of an earlier copy cannot explain the skipped part of the WAL, so it is damage.
                RecordDamage(prefix.Damage.Path);
                logger.StorageRemarkable(fact);
                break;
            case StorageFact.PeerAwaited awaited:
                // The data is unusable, and stays in place until a peer can replace it.
                RecordDamage(awaited.Cause.Path);
                logger.StorageRemarkable(fact);
                break;
            case StorageFact.SnapshotSkipped skipped:
                logger.SnapshotSkipped(skipped.Path, skipped.Because);
                break;
            case StorageFact.NoRoom full:
                logger.NoRoom(full.Path);
                break;
            case StorageFact.RoomAgain:
                logger.RoomAgain();
                break;
            case StorageFact.DirectIoUnavailable fallback:
                logger.DirectIoUnavailable(fallback.Path, fallback.Reason);
                break;
            case StorageFact.WriteWaits or StorageFact.LeftoverStays or StorageFact.RecoveryNotesUnreadable
                or StorageFact.AddressesUnreadable or StorageFact.SlotBad or StorageFact.NotMigrated
                or StorageFact.WalPrefixSkipped or StorageFact.ValuesCopied:
                logger.StorageRemarkable(fact);
                break;
            default:
                logger.Storage(fact);
                break;
        }
    }

    private void RecordDamage(string path)
    {
        lock (_gate)
        {
            _damage = new DamageReport(1 + (_damage?.Files ?? 0), path);
        }

        metrics.DamageFound();
    }
}
