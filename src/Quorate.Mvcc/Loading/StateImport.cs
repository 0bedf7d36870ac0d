using System.Buffers;

namespace Quorate.Mvcc;

/// <summary>A state that comes from a backup instead of a log.</summary>
/// <param name="Revision">The store's revision.</param>
/// <param name="CompactRevision">The least revision that can be read.</param>
/// <param name="Versions">
/// The history, oldest first. It may hold versions that compaction has removed. A restore enumerates it twice.
/// </param>
/// <param name="Leases">The leases.</param>
/// <param name="Hash">Identifies this state, and seeds the rolling hash.</param>
public sealed record StateImport(
    Revision Revision, Revision CompactRevision, IEnumerable<KeyVersion> Versions, IReadOnlyList<Lease> Leases,
    ulong Hash)
{
    private const int StepBytes = 64 << 10;

    // Each optional part of a backup flips its own bit of the hash, so that every combination has its own cluster id.
    private const ulong ExtrasHashBit = 1UL << 62;
    private const ulong AuthHashBit = 1UL << 63;

    /// <summary>
    /// The revision that the last restore with <c>--bump-revision</c> jumped to, or 0. etcd records it as an entry
    /// without key or value. That entry survives every compaction and is part of HashKV.
    /// </summary>
    internal long BumpMarker { get; private init; }

    /// <summary>The users and roles.</summary>
    internal AuthTable Auth { get; private init; } = AuthTable.Empty;

    private IEnumerable<SavedStamp>? Stamps { get; init; }

    private PolicyTable Policies { get; init; } = PolicyTable.Empty;

    private FloorTable Floors { get; init; } = FloorTable.Empty;

    /// <summary>
    /// Returns a copy with the policies, each revision's time and author, and each key range's compact revision. The
    /// copy has a different <c>Hash</c>, which determines the cluster id. It therefore cannot share a cluster id with a
    /// restore by a release before feature level 8, which omits this data.
    /// </summary>
    internal StateImport WithExtras(IEnumerable<SavedStamp> stamps, PolicyTable policies, FloorTable floors) =>
        this with { Stamps = stamps, Policies = policies, Floors = floors, Hash = Hash ^ ExtrasHashBit };

    /// <summary>
    /// Returns a copy without the history after the given revision. The caller must ensure that no key has been
    /// compacted beyond that revision.
    /// </summary>
    internal StateImport UpTo(Revision last)
    {
        var compact = new[] { last, CompactRevision }.Min();
        return this with
        {
            Revision = last,
            CompactRevision = compact,
            Versions = Versions.TakeWhile(version => version.Kv.ModRevision <= last),
            Stamps = Stamps?.TakeWhile(one => one.Revision <= last.Value),
            Floors = Floors.WithRanges(Floors.Ranges, new[] { compact, Floors.LastCompaction(compact) }.Min(), compact),
            BumpMarker = BumpMarker <= last.Value ? BumpMarker : 0,
        };
    }

    /// <summary>
    /// Returns a copy whose current and compact revisions are raised to the given revision. Prefixes with a retention
    /// policy keep their history.
    /// </summary>
    internal StateImport BumpTo(Revision revision)
    {
        var floors = new HistoryFloors(Floors.Ranges, CompactRevision.Value);
        var kept = Policies.Prefixes.Where(static one => one.KeepHistorySeconds > 0).Select(static one => one.Prefix)
            .ToList();
        var lastStampMs = ReplayClock().LastStampMs;
        var ranges = floors.SplitAt(kept.Concat(kept.Select(static prefix => KeyRange.PrefixEnd(prefix))))
            .Select(start => kept.Exists(prefix => start.AsSpan().StartsWith(prefix))
                ? new FloorRange(start, floors.Of(start), floors.FindHighest(start, [])?.UnixMs ?? 0)
                : new FloorRange(start, revision.Value, lastStampMs));
        return WithBumpMarker(revision.Value) with
        {
            Revision = revision,
            CompactRevision = revision,
            Floors = Floors.WithRanges(ranges, revision, revision),
        };
    }

    /// <summary>
    /// Returns a copy with the users and roles, unless auth was never configured. The copy has a different <c>Hash</c>,
    /// which determines the cluster id. It therefore cannot share a cluster id with a restore by an older release,
    /// which omits users and roles.
    /// </summary>
    internal StateImport WithAuth(AuthTable auth) =>
        auth is { IsEmpty: true, Revision: 1 } ? this : this with { Auth = auth, Hash = Hash ^ AuthHashBit };

    /// <summary>
    /// Returns a copy with <c>BumpMarker</c> set. The copy has a different <c>Hash</c>, which determines the cluster
    /// id. It therefore cannot share a cluster id with a restore by an older release, which omits the marker.
    /// </summary>
    internal StateImport WithBumpMarker(long revision) =>
        this with { BumpMarker = revision, Hash = Hash ^ (ulong)revision };

    /// <summary>
    /// Builds a state machine that holds the imported state and has applied no log entries. The state passes through
    /// the snapshot loader, so it is validated like a snapshot.
    /// </summary>
    /// <exception cref="StateFormatException">The imported state violates an invariant of the store.</exception>
    public StateMachine Load(StateMachineOptions options) => Load(options, withValues: true);

    /// <summary>Like <see cref="Load(StateMachineOptions)"/>, but all values in the state machine are empty.</summary>
    internal StateMachine LoadWithoutValues() => Load(new StateMachineOptions(), withValues: false);

    /// <summary>
    /// Encodes a state machine from <see cref="LoadWithoutValues"/> as a snapshot, filling in the values from
    /// <see cref="Versions"/>. The caller may first apply entries to the state machine, provided they change no keys.
    /// </summary>
    internal void WriteSnapshot(StateMachine withoutValues, Action<ReadOnlySpan<byte>> write)
    {
        using var view = withoutValues.OpenView();
        Encode(MetaRow.Of(view.Root), view.Root.Tables, FindKept(view, VersionSet.All), write);
    }

    /// <summary>
    /// Lists the versions of a view from <see cref="LoadWithoutValues"/>, with their values. That leaves out those of
    /// <see cref="Versions"/> that compaction has removed.
    /// </summary>
    internal IEnumerable<KeyVersion> FindKept(ReadView view, VersionSet set)
    {
        // Both sequences are in revision order, so advance the full one to each version that the view has kept.
        using var all = Versions.GetEnumerator();
        foreach (var (kept, _) in view.ScanVersions(withValues: false, set))
        {
            do
            {
                if (!all.MoveNext())
                {
                    throw new StateFormatException("The history changed while it was being read.");
                }
            }
            while ((all.Current.Kv.ModRevision, all.Current.SubRevision) != (kept.Kv.ModRevision, kept.SubRevision));

            yield return CheckSize(all.Current);
        }
    }

    private void Encode(
        MetaRow meta, ReplicatedTables tables, IEnumerable<KeyVersion> versions, Action<ReadOnlySpan<byte>> write)
    {
        using var next = StampList.Join(versions, Stamps ?? []).GetEnumerator();
        var encoder = new StateEncoder(meta, tables, WriteVersion);
        var buffer = new ArrayBufferWriter<byte>();
        while (encoder.WriteNext(buffer, StepBytes))
        {
            write(buffer.WrittenSpan);
            buffer.ResetWrittenCount();
        }

        bool WriteVersion(StateWriter writer, IBufferWriter<byte> target, int bytesMax)
        {
            if (!next.MoveNext())
            {
                return false;
            }

            var ((kv, subRevision, isDelete), (_, changes, stamp)) = next.Current;
            var row = KvRow.Of(StoredKeyValue.Of(kv), subRevision, isDelete);
            writer.WriteVersion(
                target, row with { Stamp = Stamp.Read(stamp.Span), EndsRevision = subRevision + 1L == changes });
            return true;
        }
    }

    private static KeyVersion CheckSize(KeyVersion version) =>
        StateFormat.KvFixedBytes + version.Kv.Key.Length + version.Kv.Value.Length + Stamp.FixedBytes
        + Stamp.NameBytesMax <= StateFormat.RowBytesMax
            ? version
            : throw StateFormatException.Broken(StateFormat.Kv, $"has no row above {StateFormat.RowBytesMax} bytes");

    // Removes the value of a put. A delete is left unchanged, so that the loader still rejects one that has a value.
    private static KeyVersion DropValue(KeyVersion version) =>
        version.IsDelete ? version : version with { Kv = version.Kv with { Value = default } };

    // Returns the lowest feature level that supports the backup's contents, so that every release restores the same
    // state. A backup with users and roles gets a level that supports auth. Its permissions are therefore enforced at
    // once, without waiting for a leader to raise the level.
    private uint ComputeFeatureLevel(LeaseTable leases)
    {
        if (Stamps is not null)
        {
            return Stamp.FirstLevel;
        }

        return Auth == AuthTable.Empty ? leases.Level : Auth.Level;
    }

    private StateMachine Load(StateMachineOptions options, bool withValues)
    {
        using var loader = new StateLoader(options);
        var leases = Leases.Aggregate(LeaseTable.Empty, static (table, lease) => table.With(lease));
        var tables = ReplicatedTables.Empty(new StateMachineOptions());
        var (clock, lastStampMs) = ReplayClock();
        foreach (var table in new ReplicatedTable[] { leases, Auth, Policies, Floors, clock })
        {
            tables = tables.With(table);
        }

        var meta = new MetaRow
        {
            Revision = Revision,
            CompactRevision = CompactRevision,
            Hash = Hash,
            FeatureLevel = ComputeFeatureLevel(leases),
            Limits = StateLimits.Default,
            BumpMarker = BumpMarker,
            LastStampMs = lastStampMs,
        };
        var versions = Versions.Select(CheckSize);
        Encode(meta, tables, withValues ? versions : versions.Select(DropValue), loader.Feed);
        return loader.Complete();
    }

    // Replays the backup's revision timestamps to find where the original cluster's clock may have jumped ahead. The
    // restored cluster needs to know this to correct the timestamps written after such a jump.
    private (ClockTable Clock, long LastStampMs) ReplayClock() => (Stamps ?? [])
        .Select(static one => Stamp.Read(one.Stamp.Span).UnixMs)
        .Aggregate((Clock: ClockTable.Empty, Ms: 0L), static (last, ms) => (last.Clock.Advance(last.Ms, ms), ms));
}
