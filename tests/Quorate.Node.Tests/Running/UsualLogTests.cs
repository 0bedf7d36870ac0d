using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using Quorate.Mvcc;
using Quorate.Node.Tests.Members;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node.Tests.Running;

/// <summary>The log output with default settings, which should contain no noise.</summary>
public sealed partial class UsualLogTests
{
    private readonly TestLog[] _logs = [.. Enumerable.Range(0, 3).Select(static _ => new TestLog(LogLevel.Trace))];

    [Fact]
    public void Three_members_that_bootstrap_one_after_another_log_the_expected_messages()
    {
        using var cluster = new TestCluster();
        StartMember[] list =
            [.. Enumerable.Range(1, 3).Select(at => new StartMember($"n{at}", [TestCluster.UrlOf(at)]))];
        for (var at = 1; at <= 3; at++)
        {
            var node = cluster.Add(at, list);
            node.Loggers = _logs[at - 1];
            node.Start();
            cluster.Tick(200);
        }

        var leader = cluster.UntilLed();
        cluster.Tick(500);

        var follower = cluster.Follower;
        string[] others = [.. list.Select(member => member.Name).Where(name => name != follower.Name)];
        Assert.Equal(
            [
                $"Starting member \"{follower.Name}\" of cluster ID, with peers \"{others[0]}\", \"{others[1]}\". The "
                    + "log is empty.",
                $"Bootstrapping a new cluster: waiting until {string.Join(", ", others)} can be reached.",
                $"Connected to peer \"{others[0]}\".",
                $"Connected to peer \"{others[1]}\".",
                $"became follower of \"{leader.Name}\" in term 2",
            ],
            Sorted(_logs[follower.Number - 1].LinesFrom(LogLevel.Information)));
        Assert.Contains("became leader of term 2", _logs[leader.Number - 1].LinesFrom(LogLevel.Information));
    }

    [Fact]
    public void Lost_leader_is_logged_by_name()
    {
        using var cluster = WithLogs();
        var leader = cluster.UntilLed();
        var log = _logs[cluster.Follower.Number - 1];
        log.Clear();

        leader.Stop();
        cluster.UntilLed();

        Assert.Contains(
            log.LinesFrom(LogLevel.Information), line => line.StartsWith(
                $"Lost connection to peer \"{leader.Name}\": ", StringComparison.Ordinal));
        Assert.Contains(
            _logs.SelectMany(each => each.LinesFrom(LogLevel.Information)),
            line => line.StartsWith(
                $"Leader \"{leader.Name}\" is down (connection refused); starting", StringComparison.Ordinal));
    }

    [Fact]
    public void Raft_events_are_logged_with_member_names_instead_of_ids()
    {
        var log = new TestLog(LogLevel.Trace);
        var one = new MemberInfo(new NodeId(0x8e9e05c5), "n1", ["http://127.0.0.1:2380"]);
        var teller = new GroupLogger(log.CreateLogger(), new NodeMetrics(null), [one]);

        teller.Log(new RaftFact.LogTruncated(new LogIndex(1041), new LogIndex(1041)));
        teller.Log(new RaftFact.LogTruncated(new LogIndex(7), new LogIndex(9)));
        teller.Log(new RaftFact.SteppedDown(RaftRole.Leader, new Term(5), $"{one.Id} is in t5"));
        teller.Log(new RaftFact.MessageRejected(one.Id, "AppendResponse", $"{new NodeId(0xabc)} leads this term"));

        Assert.Equal(
            [
                "Discarded uncommitted log entry 1041, which the leader does not have. No acknowledged write was lost.",
                "Discarded uncommitted log entries 7 to 9, which the leader does not have. No acknowledged write was "
                + "lost.",
                "stepped down as leader in term 5: \"n1\" is in term 5",
                "Rejected a Raft message (AppendResponse) from \"n1\": nabc leads this term.",
            ],
            log.LinesFrom(LogLevel.Information));
    }

    [Fact]
    public void Membership_changes_and_address_changes_are_logged()
    {
        var log = new TestLog(LogLevel.Trace);
        var teller = new GroupLogger(log.CreateLogger(), new NodeMetrics(null), []);
        var two = new MemberInfo(new NodeId(2), "", ["http://127.0.0.1:4"]) { IsAnnounced = true };

        teller.Committed(Entry(1, One(3)));
        teller.Committed(Entry(2, One(5)));
        teller.Committed(Entry(3, One(5), two));

        Assert.Equal(
            [
                "Membership changed at log index 1: \"n1\" (voter).",
                "Peer URLs of \"n1\" changed to http://127.0.0.1:5 at log index 2.",
                "Membership changed at log index 3: http://127.0.0.1:4 (announced), \"n1\" (voter).",
            ],
            log.LinesFrom(LogLevel.Information));

        static MemberInfo One(int port) => new(new NodeId(1), "n1", [$"http://127.0.0.1:{port}"]);
    }

    [Fact]
    public void Storage_events_are_logged_as_sentences()
    {
        var log = new TestLog(LogLevel.Trace);

        new StorageLogger(log.CreateLogger(), new NodeMetrics(null)).Log(
            [new StorageFact.WalTailCut("/data/wal/1", 4096, 17), new StorageFact.UnknownFile("/data/notes")]);

        Assert.Equal(
            [
                "Discarded an incomplete write at the end of the WAL (/data/wal/1, offset 4096). It was never "
                    + "acknowledged.",
                "Ignoring unknown file /data/notes.",
            ],
            log.LinesFrom(LogLevel.Information));
    }

    private static ConfigEntry Entry(ulong index, params MemberInfo[] members) => new(
        new LogIndex(index),
        new ClusterConfig([new NodeId(1)], attachment: new Roster(members, []).ToBytes()));

    private TestCluster WithLogs()
    {
        var cluster = TestCluster.OfList(3);
        cluster.UntilLed();
        foreach (var node in cluster.Running.ToArray())
        {
            node.Stop();
            node.Loggers = _logs[node.Number - 1];
            node.Start();
        }

        return cluster;
    }

    // Replaces ids with "ID", and sorts the log lines about peer connections, because peers connect in any order. All
    // other lines keep their positions.
    private static IEnumerable<string> Sorted(IEnumerable<string> lines)
    {
        var plain = lines.Select(line => Id().Replace(line, "ID")).ToArray();
        var links = new Queue<string>(plain.Where(IsLink).Order(StringComparer.Ordinal));
        return plain.Select(line => IsLink(line) ? links.Dequeue() : line);
    }

    private static bool IsLink(string line) => line.StartsWith("Link", StringComparison.Ordinal);

    [GeneratedRegex("n?[0-9a-f]{12,}")]
    private static partial Regex Id();
}
