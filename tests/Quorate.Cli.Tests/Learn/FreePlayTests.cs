using Quorate.Cli.Learn;

namespace Quorate.Cli.Tests.Learn;

/// <summary>Free play agrees with the lessons and with a real node. A semicolon stands for a new line.</summary>
public sealed class FreePlayTests
{
    private const int HeartbeatTicks = 8;

    [Theory]
    [InlineData("three-nodes", "crash 1")]
    [InlineData("three-nodes", "pause 1")]
    [InlineData("three-nodes", "cut 1-2 1-3")]
    [InlineData("three-nodes", "crash 1;start 1")]
    [InlineData("three-nodes", "crash 1;run 12")]
    [InlineData("five-nodes", "crash 1")]
    [InlineData("five-nodes", "propose 1;crash 1")]
    public void Follower_that_times_out_first_replaces_a_lost_leader(string sandbox, string fault)
    {
        foreach (var follower in Play(sandbox, "").Frames[^1].Nodes[1..])
        {
            // The fault comes at each tick between two heartbeats, so some runs have one in flight.
            for (var ticks = 1; ticks <= HeartbeatTicks; ticks++)
            {
                var nodes = Play(sandbox, $"run {ticks};{fault};timeout {follower.Name};run 15").Frames[^1].Nodes;

                Assert.Equal(follower.Name, Assert.Single(nodes[1..], node => node.Role == "leader").Name);
            }
        }
    }

    [Fact]
    public void Follower_that_times_out_does_not_replace_a_working_leader()
    {
        var leader = Play("five-nodes", "timeout 3;run 40").Frames[^1].Nodes[0];

        Assert.Equal(("leader", 2ul), (leader.Role, leader.Term));
    }

    [Theory]
    [InlineData("cluster")]
    [InlineData("cluster voters=5 # version=1")]
    public void Simplest_scenario_elects_a_leader_before_and_after_it_is_saved(string cluster)
    {
        var file = ScenarioFile.Parse($"{cluster}\nstart *\nrun 100");

        Assert.All(
            [file, ScenarioFile.Parse(file.ToGolden())],
            one => Assert.Single(Recorder.Record(one).Frames[^1].Nodes, node => node.Role == "leader"));
    }

    [Fact]
    public void Tie_without_random_timeouts_is_explained_by_the_seed()
    {
        var events = EventsOf(Record("cluster seed=0;start *;run 30"));

        Assert.Contains("seed=0", events.First(one => one.Text.Contains("loses the election")).Why);
    }

    [Theory]
    [InlineData("", 1, "leader", "x=A")]
    [InlineData("", 2, "follower", "x=A")]
    [InlineData("start 4;config 1 voters=1,2,3 learners=4;run 20", 4, "learner", "x=A")]
    [InlineData("cut 1-2 1-3", 1, "leader", "failed")]
    [InlineData("cut 2-1 2-3", 2, "follower", "failed")]
    [InlineData("cut 2-1 2-3;timeout 2", 2, "pre-candidate", "failed")]
    public void Only_a_stale_read_works_without_a_majority(string moves, int node, string role, string outcome)
    {
        var before = $"propose 1;run 8;{moves}";

        var run = Play("three-nodes", $"{before};read {node} stale;read {node} default;read {node} consistent;run 60");

        Assert.Equal(role, Play("three-nodes", before).Frames[^1].Nodes[node - 1].Role);
        Assert.Equal(["x=A", outcome, outcome], run.Frames[^1].Requests[1..].Select(request => request.Outcome));
    }

    [Fact]
    public void Node_that_has_not_joined_serves_no_read()
    {
        var run = Play("three-nodes", "start 4;read 4 stale;read 4 default;read 4 consistent");

        Assert.Equal(["failed", "failed", "failed"], run.Frames[^1].Requests.Select(request => request.Outcome));
    }

    [Theory]
    [InlineData("crash 1;timeout 3")]
    [InlineData("snapshot 1")]
    public void Follower_that_lost_acknowledged_entries_is_explained_once_and_promised_no_repair(string remedy)
    {
        const string Moves = "disk 2 lying;propose 1;run 10;crash 2;start 2;disk 2 ok;run 20;propose 1;run 60";

        var stuck = Play("three-nodes", Moves);

        Assert.Null(stuck.Frames[^1].Nodes[1].Value);
        Assert.Single(EventsOf(stuck), one => one.Text.Contains("n2 has lost entries"));
        Assert.DoesNotContain(EventsOf(stuck), one => $"{one.Text} {one.Why}".Contains("goes back"));
        Assert.Equal("B", Play("three-nodes", $"{Moves};{remedy};run 60").Frames[^1].Nodes[1].Value);
    }

    [Fact]
    public void Leader_that_removes_itself_commits_each_step_before_it_takes_the_next()
    {
        var events = EventsOf(Play("three-nodes", "config 1 voters=2,3;run 12"));

        Assert.Matches(
            "n1 commits entry 3.*n1 appends entry 4.*n1 commits entry 4.*n1 hands leadership.*n1 steps down",
            string.Join(' ', events.Select(one => one.Text)));
    }

    // Plays moves in a sandbox in which n1 has been elected.
    private static Recording Play(string sandbox, string moves) =>
        Record($"{Catalog.BuiltIn().Single(one => one.Id == sandbox).Text};-timeout 1;-run 23;{moves}");

    private static Recording Record(string text) => Recorder.Record(ScenarioFile.Parse(text.Replace(';', '\n')));

    private static LabEvent[] EventsOf(Recording run) => [.. run.Frames.SelectMany(frame => frame.Events)];
}
