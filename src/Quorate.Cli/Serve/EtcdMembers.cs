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
            var members = ReadRecords(path, walDirectory).Select(Parse).ToList();
            doubt = members.Count == 0 ? "it lists none"
                : members.Exists(static one => one.IsLearner) ? "one of them is a learner; promote or remove it"
                : members.Exists(static one => one.Member.Name == "") ? "one of them has never started"
                : members.DistinctBy(static one => one.Member.Name).Count() < members.Count ? "two have the same name"
                : "";
            return doubt == "" ? members.ConvertAll(static one => one.Member) : null;
        }
        catch (Exception e) when (IsUnreadable(e) || e is JsonException or InvalidOperationException)
        {
            doubt = "its files cannot be read, or a member is being changed";
            return null;
        }
    }

    private static IEnumerable<ReadOnlyMemory<byte>> ReadRecords(string path, string? walDirectory)
    {
        using var file = LockedFile.Open(EtcdDirectory.DatabaseIn(path));
        var stored = new BoltReader(file).Buckets.Where(static bucket => bucket.Name == "members")
            .SelectMany(static bucket => bucket.Entries)
            .ToLookup(static entry => Encoding.UTF8.GetString(entry.Key.Span), static entry => entry.Value);
        var members = new SortedDictionary<ulong, ReadOnlyMemory<byte>>(
            ReadSnapshot(path).Distinct().ToDictionary(static id => id, static _ => ReadOnlyMemory<byte>.Empty));
        foreach (var entry in ListFiles(path, walDirectory).SelectMany(ReadMembershipChanges))
        {
            var change = Find(entry, EntryData).Bytes;
            var id = Find(change, ChangeMember).Number;
            if (Find(change, ChangeType).Number != RemoveNode)
            {
                members[id] = Find(change, ChangeContext).Bytes.Memory;
            }
            else if (members.Remove(id) && stored.Contains(KeyOf(id)))
            {
                throw new InvalidDataException("A removal has not been applied.");
            }
        }

        return members.Select(member => stored[KeyOf(member.Key)].FirstOrDefault(member.Value));

        static string KeyOf(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);
    }

    // The ids in the newest Raft snapshot: the voters and learners in the ConfState of its metadata.
    private static IEnumerable<ulong> ReadSnapshot(string path)
    {
        var newest = Directory.GetFiles(Path.Join(path, "member", "snap"), "*.snap").Max(StringComparer.Ordinal);
        var file = newest is null ? ByteString.Empty : UnsafeByteOperations.UnsafeWrap(File.ReadAllBytes(newest));
        var state = Find(Find(Find(file, 2).Bytes, 2).Bytes, 1).Bytes;
        return FindAll(state, 1).Concat(FindAll(state, 2)).Select(static value => value.Number);
    }

    private static (StartMember Member, bool IsLearner) Parse(ReadOnlyMemory<byte> json)
    {
        using var document = JsonDocument.Parse(json);
        var root = document.RootElement;
        string[] urls = root.TryGetProperty("peerURLs", out var list)
            ? [.. list.EnumerateArray().Select(static url => $"{url}")]
            : throw new InvalidDataException("A member has no peer URLs.");
        return (new StartMember(root.TryGetProperty("name", out var name) ? $"{name}" : "", urls),
            root.TryGetProperty("isLearner", out var isLearner) && isLearner.GetBoolean());
    }
}
