using System.Runtime.CompilerServices;
using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Simulator;

/// <summary>
/// Corrupts one member at a time, and checks that it recovers within a minute. Clients cannot observe this corruption,
/// so the other checkers need no exemptions. Two more rules are checked in every run. No other member may report itself
/// as corrupt, unless it has found one of its own segment files damaged. A member may discard its log only if a quorum
/// of other members holds that log and has applied a corruption alarm for the member.
/// </summary>
internal sealed class Corrupter(SimCluster cluster, SimRandom random)
{
    private const long MinuteUs = 60_000_000;
    private const long LookUs = 100_000;
    private const uint Stain = 1 << 30;

    // Every alarm that each node has applied since the last corruption, including alarms it has since disarmed. A
    // message that reports such an alarm may still be in flight.
    private readonly HashSet<(SimNode By, Alarm Alarm)> _named = [];
    private SimNode? _victim;
    private bool _isFound;
    private bool _isDamageFound;

    /// <summary>The highest compact revision that any member has had.</summary>
    public long CompactedRevision { get; private set; }

    /// <summary>Schedules the first corruption, if the seed enables this fault.</summary>
    public void Begin()
    {
        if (cluster.Plan.Has(FaultKind.RecordSpoiled))
        {
            cluster.Events.After(random.Between(1_000_000L, 4_000_000L), Strike);
        }
    }

    /// <summary>Runs until the last corrupted member is repaired.</summary>
    public void RequireEnd() => cluster.RunUntil(() => _victim is null, 2 * MinuteUs, "end of the last repair");

    /// <summary>Whether this machine's state may be corrupt.</summary>
    public bool HasStruck(SimNode node) => node == _victim;

    /// <summary>
    /// Checks that a member reports corruption only if its data was damaged, and tracks the alarms it has applied.
    /// Called after each run of the node loop.
    /// </summary>
    public void Pumped(SimNode node, Member member)
    {
        if (_isDamageFound || (_victim is not null && _isFound))
        {
            using var view = member.OpenView();
            _named.UnionWith(view.Alarms.Alarms.Select(alarm => (node, alarm)));
        }

        CompactedRevision = Math.Max(CompactedRevision, member.Machine.CompactRevision.Value);
        if (member.Corruption is not { } finding)
        {
            return;
        }

        // SpreadDamage leaves an intact copy of each version, but a compaction beyond this member's revision can remove
        // one that its next entry needs.
        var isCompactedAhead = CompactedRevision > member.Machine.CurrentRevision.Value;
        if (node.IsRottedSegmentIn(finding) && (!cluster.Plan.Has(FaultKind.SeveralDamaged) || isCompactedAhead))
        {
            _isDamageFound = true;
            return;
        }

        Demand(node == _victim, $"node {node.Number} is whole, and says that {finding}");
        if (!_isFound)
        {
            // When the corruption is first detected, pause a random node. This tests the case where the cluster has no
            // quorum without the corrupt member.
            _isFound = true;
            var other = cluster.Nodes[random.Below(cluster.Nodes.Count)];
            cluster.Events.After(0, () => other.Pause(random.Between(1L, 3 * cluster.Plan.ElectionTimeoutUs)));
        }
    }

    /// <summary>Called before a machine discards its log.</summary>
    public void RepairBegins(SimNode node, Member member)
    {
        var (alarm, last) = (new Alarm(member.Self.Value, AlarmKind.Corrupt), member.Core.Last);
        var holders = cluster.Nodes.Count(other =>
            other != node && cluster.Checker.DiskOf(other.Number).Last >= last && _named.Contains((other, alarm)));
        Demand(
            2 * holders > cluster.Plan.Voters,
            $"node {node.Number} gives up a log that ends at {last}; {holders} others name it and hold as much");
        if (node != _victim)
        {
            // A crash may undo this repair, and the check above then needs the same alarm for the second repair. So
            // leave _isDamageFound set, which makes Pumped record the active alarms again.
            cluster.Table.Count(FaultKind.DamageRepaired);
            _named.Clear();
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_batch")]
    private static extern ref WriteBatch BatchOf(StateMachine machine);

    private static void Demand(bool holds, string because)
    {
        if (!holds)
        {
            throw new CheckerException("Corruption", because);
        }
    }

    // Corrupts a record by raising its sub-revision. It picks the revision's last record, so that the records stay in
    // the order that a snapshot requires.
    private static unsafe void StainRecord(ReadView view, long revision)
    {
        var scan = RecordScan.From(view.Root.Records, revision);
        var last = scan.Next();
        for (var next = last; next is not null && next->ModRevision == revision; next = scan.Next())
        {
            last = next;
        }

        last->SubRevision |= Stain;
    }

    private static unsafe bool IsStained(ReadView view)
    {
        var scan = new RecordScan(view.Root.Records);
        var record = scan.Next();
        while (record is not null && record->SubRevision < Stain)
        {
            record = scan.Next();
        }

        return record is not null;
    }

    private void Strike()
    {
        if (!cluster.IsFaulty)
        {
            return;
        }

        var victim = cluster.Nodes[random.Below(cluster.Nodes.Count)];
        if (!cluster.Nodes.TrueForAll(IsWhole) || victim.Member!.Machine.CurrentRevision == Revision.Empty)
        {
            cluster.Events.After(LookUs, Strike);
            return;
        }

        var kind = random.Chance(0.5) ? FaultKind.RecordSpoiled : FaultKind.EntryMisapplied;
        if (kind == FaultKind.RecordSpoiled)
        {
            using var view = victim.Member.OpenView();
            StainRecord(view, random.Between(2, view.Revision.Value));
        }
        else
        {
            BatchOf(victim.Member.Machine).HashEffect(1);
        }

        cluster.Table.Count(kind);
        cluster.Trace(victim, FaultTable.NameOf(kind));
        (_victim, _isFound) = (victim, false);
        _named.Clear();
        Follow(victim, cluster.Events.Now + MinuteUs);
    }

    private void Follow(SimNode victim, long untilUs)
    {
        if (_isFound && cluster.Nodes.TrueForAll(IsWhole))
        {
            _victim = null;
            Begin();
            return;
        }

        Demand(cluster.Events.Now < untilUs, $"node {victim.Number} is not {(_isFound ? "repaired" : "found out")}");

        // Extend the repair deadline while the member is down. Injected crashes may interrupt every repair attempt for
        // several seconds.
        cluster.Events.After(LookUs, () => Follow(victim, untilUs + (victim.IsUp ? 0 : LookUs)));
    }

    private bool IsWhole(SimNode node)
    {
        if (node is not { IsUp: true, IsPaused: false, Member: { Corruption: null, IsRestored: true } member })
        {
            return false;
        }

        using var view = member.OpenView();
        return view.Alarms.Alarms.Count == 0 && cluster.Checker.HashAt(view.Applied.Index) == view.Hash
            && !view.Root.IsUnloaded && !IsStained(view);
    }
}
