using System.Buffers;

namespace Quorate.Mvcc;

/// <summary>A state that no log has made: what a backup holds.</summary>
/// <param name="Revision">The store's revision.</param>
/// <param name="CompactRevision">The least revision that can be read.</param>
/// <param name="Versions">The history, oldest first. It may hold versions that compaction has given up.</param>
/// <param name="Leases">The leases.</param>
/// <param name="Hash">Tells this state from others; the rolling hash begins with it.</param>
public sealed record StateImport(
    Revision Revision, Revision CompactRevision, IEnumerable<KeyVersion> Versions, IReadOnlyList<Lease> Leases,
    ulong Hash)
{
    /// <summary>
    /// The revision that the last restore with <c>--bump-revision</c> jumped to, or 0. etcd records it as an entry
    /// without key or value. That entry survives every compaction and is part of HashKV.
    /// </summary>
    internal long BumpMarker { get; private init; }

    /// <summary>The users and roles.</summary>
    internal AuthTable Auth { get; private init; } = AuthTable.Empty;

    /// <summary>
    /// The same state with users and roles, unless they were never changed. Its hash differs, so a member that was
    /// restored by a release that drops them gets another cluster id.
    /// </summary>
    internal StateImport WithAuth(AuthTable auth) =>
        auth is { IsEmpty: true, Revision: 1 } ? this : this with { Auth = auth, Hash = Hash ^ (1UL << 63) };

    /// <summary>
    /// The same state with a bump marker. Its hash differs, so members that were restored by a release that drops the
    /// marker get another cluster id.
    /// </summary>
    internal StateImport WithBumpMarker(long revision) =>
        this with { BumpMarker = revision, Hash = Hash ^ (ulong)revision };

    /// <summary>
    /// Builds a state machine that has applied nothing yet. It goes the way of a snapshot, so the same rules judge it.
    /// </summary>
    /// <exception cref="StateFormatException">It breaks a rule of the store.</exception>
    public StateMachine Load(StateMachineOptions options)
    {
        using var loader = new StateLoader(options);
        var (writer, buffer) = (new StateWriter(), new ArrayBufferWriter<byte>());
        var leases = Leases.Aggregate(LeaseTable.Empty, static (table, lease) => table.With(lease));

        // The lowest level that holds all of it, so that every build makes the same state from one backup. Users and
        // roles are therefore in force from the first entry on, before any leader could raise the level.
        var level = Auth == AuthTable.Empty ? leases.Level : Auth.Level;
        writer.BeginState(buffer, new MetaRow
        {
            Revision = Revision,
            CompactRevision = CompactRevision,
            Hash = Hash,
            FeatureLevel = level,
            Limits = StateLimits.Default,
            BumpMarker = BumpMarker,
        });
        foreach (var (kv, subRevision, isDelete) in Versions)
        {
            if (StateFormat.KvFixedBytes + kv.Key.Length + kv.Value.Length > StateFormat.RowBytesMax)
            {
                throw StateFormatException.Broken(StateFormat.Kv, $"has no row above {StateFormat.RowBytesMax} bytes");
            }

            writer.WriteVersion(buffer, KvRow.Of(StoredKeyValue.Of(kv), subRevision, isDelete));
            loader.Feed(buffer.WrittenSpan);
            buffer.ResetWrittenCount();
        }

        writer.EndTable(buffer);
        foreach (var table in ReplicatedTables.All.Where(table => table.Level <= level))
        {
            WriteTable(writer, buffer, table switch { LeaseTable => leases, AuthTable => Auth, _ => table });
        }

        writer.End(buffer);
        loader.Feed(buffer.WrittenSpan);
        return loader.Complete();
    }

    private static void WriteTable(StateWriter writer, IBufferWriter<byte> target, ReplicatedTable table)
    {
        writer.BeginTable(target, table.Name, table.Version);
        for (var row = 0; row < table.Rows; row++)
        {
            writer.WriteRow(target, table, row);
        }

        writer.EndTable(target);
    }
}
