using Microsoft.Extensions.Logging;
using Quorate.Node.Tests.Peer;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node.Tests;

/// <summary>How startup flags interact with the existing data directory.</summary>
public sealed class NodeStarterTests
{
    private const string Path = "/data";
    private readonly MemoryFileSystem _files = new();
    private readonly TestLog _lines = new(LogLevel.Trace);
    private readonly TestRandom _random = new(1);

    [Fact]
    public void Bootstrap_options_determine_the_identity_of_a_new_data_directory()
    {
        var listed = Open(new Start());
        var lone = Open(new Start { List = ["n1"], At = "/lone" });
        var none = Open(new Start { List = [], StartsUnconfigured = true, At = "/none" });

        Assert.Equal(MemberList.FromStartList("token", ListOf("n1", "n2")).ClusterId, listed.Cluster);
        Assert.Equal(("token", ""), (listed.Token, lone.Token));
        Assert.False(lone.IsUnconfigured);
        Assert.True(none.IsUnconfigured);
        Assert.Equal(3, new[] { listed, lone, none }.Select(identity => identity.Directory).Distinct().Count());
    }

    [Fact]
    public void Restart_uses_the_stored_identity_regardless_of_bootstrap_flags()
    {
        var first = Open(new Start { List = [], StartsUnconfigured = true });

        Assert.Equal(first, Open(new Start()));
        Assert.Empty(_lines.LinesFrom(LogLevel.Warning));
    }

    [Fact]
    public void Different_initial_cluster_is_logged_and_ignored()
    {
        var first = Open(new Start());
        MeetPeer();

        Assert.Equal(first, Open(new Start { List = ["n1", "n2", "n3"] }));

        Assert.Equal(
            [
                "--initial-cluster differs from the list that /data was bootstrapped with. Keeping the membership "
                    + "stored in the data directory; the listed addresses are also tried when connecting to peers.",
            ],
            _lines.Lines.Where(line => line.Contains("--initial-cluster", StringComparison.Ordinal)));
    }

    [Fact]
    public void Wrong_member_name_or_cluster_token_gets_an_error_that_shows_the_stored_one()
    {
        Open(new Start());
        MeetPeer();

        Assert.Equal(
            "/data is the data directory of member \"n1\", not \"n2\": start it with its original name, or use a "
            + "different data directory",
            Refused(new Start { Name = "n2" }));
        Assert.Equal(
            "/data belongs to a cluster that was bootstrapped with the token \"token\", not \"other\": start with "
            + "--initial-cluster-token token, or use a different --data-dir",
            Refused(new Start { Token = "other" }));
        Open(new Start());
    }

    [Fact]
    public void Node_renamed_when_it_joined_can_restart_under_its_old_or_new_name()
    {
        Open(new Start { List = [], StartsUnconfigured = true });
        using (var directory = DataDirectory.Open(_files, Path))
        {
            directory.TakeOver(7, new NodeId(8), "given", new WalOptions());
        }

        Assert.Equal("given", Open(new Start()).Name);
        Assert.Equal("given", Open(new Start { Name = "given", List = [] }).Name);
        var told = Refused(new Start { Name = "n2" });
        Assert.Contains("of member \"given\", not \"n2\"", told, StringComparison.Ordinal);
    }

    [Fact]
    public void Initial_cluster_and_token_are_ignored_with_a_warning_if_the_node_was_bootstrapped_without_them()
    {
        var first = Open(new Start { List = ["n1"] });
        Open(new Start { List = ["n1"], Token = "other" });
        Open(new Start { StartsUnconfigured = true });
        Assert.Empty(_lines.LinesFrom(LogLevel.Warning));

        Assert.Equal(first, Open(new Start { List = ["n1", "n2"], Token = "other" }));

        Assert.StartsWith(
            "Ignoring --initial-cluster: /data is already initialized and was not bootstrapped from that list.",
            Assert.Single(_lines.LinesFrom(LogLevel.Warning)));
    }

    [Fact]
    public void Stored_name_overrides_the_default_name()
    {
        Open(new Start());

        Assert.Equal("n1", Open(new Start { Name = "n2", NameIsAssumed = true, List = [] }).Name);
    }

    private static StartMember[] ListOf(params string[] names) =>
        [.. names.Select(name => new StartMember(name, [$"http://{name}:2380"]))];

    // Records contact with the peer, which completes the bootstrap of the two-member cluster.
    private void MeetPeer()
    {
        using var directory = DataDirectory.Open(_files, Path);
        directory.NotePeer(new PeerNote(MemberList.IdOf("token", "n2", ["http://n2:2380"]), 2));
    }

    private string Refused(Start start) => Assert.Throws<MemberStartException>(() => Open(start)).Message;

    private DirectoryIdentity Open(Start start)
    {
        var options = new MemberOptions
        {
            Name = start.Name,
            NameIsAssumed = start.NameIsAssumed,
            DataDirectory = start.At,
            InitialCluster = ListOf(start.List),
            InitialClusterToken = start.Token,
            StartsUnconfigured = start.StartsUnconfigured,
        };
        var recovered = NodeStarter.Open(options, new MemberSeams
        {
            Files = _files,
            LogDisk = _ => throw new InvalidOperationException("nothing is written"),
            Transport = new MemoryNetwork().TransportOf("http://n1:2380"),
            Random = _random,
            Loggers = _lines,
        });
        recovered.First.Machine.Dispose();
        recovered.Wal.Dispose();
        recovered.Directory.Dispose();
        return recovered.Directory.Identity;
    }

    private sealed record Start
    {
        public string Name { get; init; } = "n1";

        public bool NameIsAssumed { get; init; }

        public string At { get; init; } = Path;

        public string[] List { get; init; } = ["n1", "n2"];

        public string Token { get; init; } = "token";

        public bool StartsUnconfigured { get; init; }
    }
}
