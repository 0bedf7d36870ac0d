using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Converts log entries to state machine input. All code that applies a log uses this, so that equal logs produce equal
/// states.
/// </summary>
internal static class CommittedEntries
{
    /// <summary>
    /// Converts one entry. Set <paramref name="wantsResult"/> if a local caller is waiting for its result.
    /// </summary>
    public static CommittedEntry Of(EntryId id, EntryKind kind, ReadOnlyMemory<byte> payload, bool wantsResult) =>
        new(new AppliedId(id.Term.Value, id.Index.Value), (CommittedKind)kind, payload, wantsResult)
        {
            Members = kind == EntryKind.ConfigChange ? MembersOf(ReadConfig(payload.Span)) : default,
        };

    /// <summary>Converts a record that was read from the WAL, for which no caller is waiting.</summary>
    public static CommittedEntry Of(ReadOnlyMemory<byte> record)
    {
        var whole = EntryRecord.TryRead(record.Span, out var header, out var payload);
        if (!whole)
        {
            throw Unreadable(record.Length);
        }

        return Of(header.Id, header.Kind, record.Slice(EntryRecord.PayloadOffset, payload.Length), wantsResult: false);

        static InvariantViolationException Unreadable(int bytes) =>
            new($"a record of {bytes} bytes that the WAL has verified is truncated or fails its checksum");
    }

    /// <summary>The configuration that an entry carries.</summary>
    public static ClusterConfig ReadConfig(ReadOnlySpan<byte> payload)
    {
        var good = ClusterConfig.TryRead(payload, out var config);
        Invariant.Holds(good, $"cannot decode a committed configuration of {payload.Length} bytes");
        return config!;
    }

    private static ulong[] MembersOf(ClusterConfig config)
    {
        var members = new SortedSet<ulong>();
        Add(config.Voters);
        Add(config.OutgoingVoters);
        Add(config.Learners);
        return [.. members];

        void Add(ReadOnlySpan<NodeId> list)
        {
            foreach (var id in list)
            {
                members.Add(id.Value);
            }
        }
    }
}
