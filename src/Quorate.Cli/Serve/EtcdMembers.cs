using System.Globalization;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Quorate.Node;
using Quorate.Storage;
using static Quorate.Cli.Serve.EtcdLog;

namespace Quorate.Cli.Serve;

/// <summary>
/// Reads the members of an etcd cluster from one member's data directory. <c>--initial-cluster</c> does not show them,
/// because etcd ignores it after the first start.
/// </summary>
/// <remarks>
/// Raft's configuration decides who is a member, and the database only supplies names and URLs. After a restore by
/// etcd 3.4, the database also lists the members of the earlier cluster.
/// </remarks>
internal static class EtcdMembers
{
    // Field numbers and values in etcd's raftpb.ConfChange.
    private const int ChangeType = 2, ChangeMember = 3, ChangeContext = 4, RemoveNode = 1;

    /// <summary>Returns the members in the order of their ids, or null if they are uncertain.</summary>
    /// <param name="path">The data directory. etcd may be running on it.</param>
    /// <param name="walDirectory">The value of <c>--wal-dir</c>.</param>
    /// <param name="doubt">Why they are uncertain.</param>
    public static List<StartMember>? Read(string path, string? walDirectory, out string doubt)
    {
        try
        {
            var logs = ListFiles(path, walDirectory);
            var records = ReadRecords(path, logs);
            var members = records.Values.Select(Parse).ToList();
            doubt = !logs.Select(ReadOwner).Any(records.ContainsKey) ? "this member has been removed, or never joined"
                : members.Exists(static one => one.IsLearner) ? "one of them is a learner; promote or remove it"
                : members.Exists(static one => one.Member.Name == "") ? "one of them may never have started"
                : members.DistinctBy(static one => one.Member.Name).Count() < members.Count ? "two have the same name"
                : "";
            return doubt == "" ? members.ConvertAll(static one => one.Member) : null;
        }
        catch (Exception e) when (IsUnreadable(e) || e is JsonException or InvalidOperationException)
        {
            doubt = e is InvalidDataException ? e.Message : "etcd's files are damaged or unreadable";
            return null;
        }
    }

    // Returns each member's JSON record by its id.
    private static SortedDictionary<ulong, ReadOnlyMemory<byte>> ReadRecords(string path, string[] logs)
    {
        using var file = LockedFile.Open(EtcdDirectory.DatabaseIn(path));
        var buckets = new BoltReader(file).Buckets.ToLookup(static bucket => bucket.Name);
        var applied = EtcdDirectory.ReadAppliedIndex(buckets["meta"]);
        var stored = buckets["members"].SelectMany(static bucket => bucket.Entries)
            .ToLookup(static entry => Encoding.UTF8.GetString(entry.Key.Span), static entry => entry.Value);
        var members = new SortedDictionary<ulong, ReadOnlyMemory<byte>>();
        foreach (var id in ReadSnapshot(path, logs))
        {
            members[id] = stored[$"{id:x}"].FirstOrDefault();
        }

        foreach (var entry in logs.SelectMany(ReadMembershipChanges))
        {
            var change = Find(entry, EntryData).Bytes;
            var id = Find(change, ChangeMember).Number;
            var record = stored[$"{id:x}"].ToList();
            if (Find(change, ChangeType).Number == RemoveNode)
            {
                if (members.Remove(id) && record.Count > 0)
                {
                    throw new InvalidDataException("one of them is being removed");
                }
            }
            else if (record.Count > 0 || members.ContainsKey(id) || Find(entry, EntryIndex).Number > applied)
            {
                // Any other addition was rejected when it was applied.
                members[id] = record.FirstOrDefault(Find(change, ChangeContext).Bytes.Memory);
            }
        }

        return members;
    }

    // The voters and learners in the metadata of the newest Raft snapshot, which must reach the oldest WAL file. That
    // file's name ends with the index of its first entry.
    private static IEnumerable<ulong> ReadSnapshot(string path, string[] logs)
    {
        var newest = Directory.GetFiles(Path.Join(path, "member", "snap"), "*.snap").Max(StringComparer.Ordinal);
        var file = newest is null ? ByteString.Empty : UnsafeByteOperations.UnsafeWrap(File.ReadAllBytes(newest));
        var metadata = Find(Find(file, 2).Bytes, 2).Bytes;
        var (state, index) = (Find(metadata, 1).Bytes, Find(metadata, 2).Number);
        var first = Path.GetFileNameWithoutExtension(logs.FirstOrDefault())?.Split('-')[^1];
        return ulong.TryParse(first, NumberStyles.HexNumber, null, out var start) && start <= index + 1
            && (newest is null || index > 0)
            ? FindAll(state, 1).Concat(FindAll(state, 2)).Select(static value => value.Number)
            : throw new InvalidDataException("a snapshot or WAL file is missing or empty");
    }

    private static (StartMember Member, bool IsLearner) Parse(ReadOnlyMemory<byte> json)
    {
        using var document = JsonDocument.Parse(json);
        var root = document.RootElement;
        string[] urls = root.TryGetProperty("peerURLs", out var list)
            ? [.. list.EnumerateArray().Select(static url => $"{url}")]
            : throw new InvalidDataException("one of them has no peer URL");
        return (new StartMember(root.TryGetProperty("name", out var name) ? $"{name}" : "", urls),
            root.TryGetProperty("isLearner", out var isLearner) && isLearner.GetBoolean());
    }
}
