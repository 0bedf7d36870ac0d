using System.Buffers.Binary;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Quorate.Node;
using Quorate.Storage;
using static Quorate.Cli.Serve.EtcdLog;

namespace Quorate.Cli.Serve;

/// <summary>Whether the database file in an etcd data directory has every acknowledged write.</summary>
internal enum EtcdState
{
    /// <summary>etcd is running, has other members that may be ahead, or its files cannot be read.</summary>
    Unknown,

    /// <summary>The only member has stopped, and its WAL may have writes that the database lacks.</summary>
    NeedsReplay,

    /// <summary>The only member has stopped with everything applied, or the directory was just restored.</summary>
    Complete,
}

/// <summary>Recognizes and inspects an etcd data directory, without changing it.</summary>
internal static class EtcdDirectory
{
    // The number of the field in etcd's v2 Request.
    private const int V2Method = 2;

    // Field numbers in etcd's raftpb.ConfChange.
    private const int ChangeMember = 3, ChangeContext = 4;

    public static bool IsAt(string path) =>
        File.Exists(DatabaseIn(path))
        || (Directory.Exists(Path.Join(path, "member", "wal")) && !DirectoryChecks.IsInitialized(path));

    public static string DatabaseIn(string path) => Path.Join(path, "member", "snap", "db");

    /// <summary>Returns the state, and the members unless it is unknown. Only a running etcd can list others.</summary>
    /// <remarks>etcd 3.5.1 to 3.5.19 never updates a member's record in the database.</remarks>
    public static (EtcdState State, List<StartMember>? Members) Inspect(string path, string? walDirectory)
    {
        try
        {
            // A running etcd holds an exclusive lock on the database, which makes this fail.
            using var unlocked = File.OpenRead(DatabaseIn(path));
            using var file = new RealFileSystem().Open(DatabaseIn(path), writable: false);
            var buckets = new BoltReader(file).Buckets.ToLookup(static bucket => bucket.Name);
            var applied = ReadAppliedIndex(buckets["meta"]);
            var logs = ListFiles(path, walDirectory);
            if (ReadRestoredMembers(path, logs) is [_, ..] restored)
            {
                return (EtcdState.Complete, restored);
            }

            if (ReadLoneMember(buckets["members"], logs, applied) is { } lone)
            {
                var needsReplay = logs.Any(log => HasWritesAfter(log, applied));
                return (needsReplay ? EtcdState.NeedsReplay : EtcdState.Complete, [lone]);
            }

            return (EtcdState.Unknown, null);
        }
        catch (Exception e) when (IsUnreadable(e) || e is JsonException or InvalidOperationException)
        {
            return (EtcdState.Unknown, null);
        }
    }

    // A restore writes a Raft snapshot, and a WAL that only adds the members. Returns none for any other directory.
    private static List<StartMember> ReadRestoredMembers(string path, string[] logs)
    {
        var isRestored = Directory.GetFiles(Path.Join(path, "member", "snap"), $"{1:x16}-*.snap").Length > 0
            && !logs.SelectMany(ReadProposals).Any();
        return isRestored ? [.. logs.SelectMany(ReadMembershipChanges).Select(ReadChange).Select(Parse)] : [];
    }

    // Returns null if the database, or an entry that it does not reflect yet, has another member than the owner.
    private static StartMember? ReadLoneMember(IEnumerable<BoltBucket> members, string[] logs, ulong applied)
    {
        var owner = $"{logs.Select(ReadOwner).FirstOrDefault():x}";
        List<MemberRecord> records =
        [
            .. from entry in members.SelectMany(static bucket => bucket.Entries)
               select new MemberRecord(Encoding.UTF8.GetString(entry.Key.Span), entry.Value.ToArray()),
            .. from entry in logs.SelectMany(ReadMembershipChanges)
               where Find(entry, EntryIndex).Number > applied
               select ReadChange(entry),
        ];
        return records is [var first, ..] && records.TrueForAll(one => one.Id == owner) ? Parse(first) : null;
    }

    private static MemberRecord ReadChange(ByteString entry)
    {
        var change = Find(entry, EntryData).Bytes;
        return new($"{Find(change, ChangeMember).Number:x}", Find(change, ChangeContext).Bytes.Memory);
    }

    private static StartMember Parse(MemberRecord member)
    {
        using var document = JsonDocument.Parse(member.Json);
        var root = document.RootElement;
        string[] urls = root.TryGetProperty("peerURLs", out var list)
            ? [.. list.EnumerateArray().Select(static url => $"{url}")]
            : throw new InvalidDataException("a member has no peer URL");
        return new StartMember(root.TryGetProperty("name", out var name) ? $"{name}" : "", urls);
    }

    // The index of the last entry that the database reflects, or 0.
    private static ulong ReadAppliedIndex(IEnumerable<BoltBucket> meta)
    {
        var index = meta.SelectMany(static bucket => bucket.Entries)
            .FirstOrDefault(static entry => entry.Key.Span.SequenceEqual("consistent_index"u8)).Value;
        return BinaryPrimitives.TryReadUInt64BigEndian(index.Span, out var applied) ? applied : 0;
    }

    // A new leader's empty entry and the v2 requests with which a member publishes itself do not change the store.
    private static bool HasWritesAfter(string log, ulong applied) => ReadProposals(log).Any(entry =>
        Find(entry, EntryIndex).Number > applied && Find(entry, EntryData).Bytes is { IsEmpty: false } request
        && !Find(request, V2Method).Bytes.Span.SequenceEqual("PUT"u8));

    private sealed record MemberRecord(string Id, ReadOnlyMemory<byte> Json);
}
