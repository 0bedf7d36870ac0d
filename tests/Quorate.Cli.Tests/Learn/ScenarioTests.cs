using System.Text;
using Quorate.Cli.Learn;
using Shared;

namespace Quorate.Cli.Tests.Learn;

/// <summary>Scenario files as users write them, and the safety checks. A semicolon stands for a new line.</summary>
public sealed class ScenarioTests
{
    private const string Started = "cluster election=50;start *;";

    [Theory]
    [InlineData("", "the scenario has no commands")]
    [InlineData("start *", "line 1: a scenario starts with 'cluster'")]
    [InlineData("cluster;cluster", "line 2: a scenario starts with 'cluster', and has only one")]
    [InlineData("cluster;;# note;explode 1", "line 4: unknown command 'explode'")]
    [InlineData("cluster voters=1000", "'1000' is not a value for voters from 1 to 7")]
    [InlineData("cluster version=3", "'3' is not a value for version from 1 to 2")]
    [InlineData("cluster voter=5", "unknown or repeated setting 'voter'")]
    [InlineData("cluster;crash 1 2", "expected 'crash NODES'")]
    [InlineData("cluster;crash 4", "'4' is not a node from 1 to 3")]
    [InlineData("cluster;disk 1 slow", "expected 'disk NODES ok|stalled|lying'")]
    [InlineData("cluster;propose 1", "n1 is not running")]
    [InlineData("cluster;log 1 5 2;start 1", "line 3: n1 cannot start from its disk")]
    [InlineData("cluster;cut 1", "'1' is not a link")]
    [InlineData("cluster;drop Heartbeat", "'Heartbeat' is not a link such as 1->2, a message type")]
    [InlineData(Started + "log 1 2", "n1 must be stopped")]
    [InlineData(Started + "config 1 voters=1 learners=1", "a node is listed twice")]
    [InlineData("cluster learners=1;start *;elect 4", "n4 has no election timer")]
    [InlineData(Started + "elect 1;propose 2;duplicate 2->1", "line 5: a forwarded write cannot be duplicated")]
    [InlineData(Started + "elect 1;propose 1;propose 2;-duplicate", "line 6: a forwarded write cannot be duplicated")]
    [InlineData("cluster;run 3000;run 1", "line 3: a scenario can run for at most 3000 ticks")]
    [InlineData(Started + "elect 1;propose 1 100000", "more than 200000 steps")]
    [InlineData("cluster learners=1;start *;tick 4 100000;tick 4 100000", "more than 200000 steps")]
    [InlineData(Started + "tick * 100000", "more than 500 messages are in flight")]
    [InlineData("cluster;# question: Why?;run 1", "line 2: a step of a lesson")]
    public void Invalid_scenario_is_rejected_with_its_line_and_cause(string text, string error) =>
        Assert.Contains(error, Assert.Throws<ScenarioException>(() => Record(text)).Message);

    [Fact]
    public async Task Size_of_a_scenario_is_limited()
    {
        using var large = new MemoryStream(new byte[ScenarioFile.BytesMax + 1]);

        await Assert.ThrowsAsync<ScenarioException>(() => ScenarioFile.ReadAsync(large, CancellationToken.None));
        Assert.Throws<ScenarioException>(() => Record($"cluster{string.Concat(Enumerable.Repeat(";heal", 2000))}"));
        Assert.Throws<ScenarioException>(() => Record($"cluster;# {new string('x', 1000)}"));
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public async Task File_from_a_Windows_editor_gives_the_same_commands(string name)
    {
        var encoding = Encoding.GetEncoding(name);
        var text = "cluster \r\n\tstart\t*  # all\r\n----\r\noutput\r\n\r\nrun 3";
        using var file = new MemoryStream([.. encoding.Preamble, .. encoding.GetBytes(text)]);

        var recording = Record(await ScenarioFile.ReadAsync(file, CancellationToken.None));

        Assert.Equal((3, 3), (recording.Commands.Length, recording.Frames[^1].Now));
    }

    [Fact]
    public void Random_commands_run_or_are_rejected_without_any_other_exception() => RunRandomCommands(rounds: 3);

    [Fact]
    [Trait("Tier", "Nightly")]
    public void More_random_commands_run_or_are_rejected() => RunRandomCommands(rounds: 20);

    private static void RunRandomCommands(int rounds)
    {
        string[] commands =
        [
            "log N N", "hard N N N", "start N", "crash N", "pause N", "lose N", "disk N lying", "run 7", "run 15",
            "timeout N", "tick N 9", "elect N", "settle", "settle N", "persist N", "sync N", "tell N", "apply N",
            "propose N N", "read N", "read N stale", "config N voters=N,N learners=N", "snapshot N", "stream N",
            "config N voters=1,2,3 learners=7", "transfer N N", "force N", "deliver", "drop N->*", "duplicate", "delay",
            "reorder", "cut N-N", "heal", "rangegone N N", "gone N", "noroom N", "back N N", "returned N N", "far N N",
            "removed N", "status", "held N", "durable N",
        ];
        var random = new SeededRandom(1);
        for (var round = 0; round < rounds; round++)
        {
            var text = "cluster spare=1 election=12 heartbeat=5;start *;elect 1";
            for (var added = 0; added < 50; added++)
            {
                var command = commands[random.Below(commands.Length)]
                    .Select(letter => letter == 'N' ? (char)('1' + random.Below(4)) : letter);
                var longer = $"{text};{string.Concat(command)}";
                var fault = Xunit.Record.Exception(() => Record(longer));

                Assert.True(fault is null or ScenarioException, $"{longer}\n{fault}");
                text = fault is null ? longer : text;
            }
        }
    }

    [Theory]
    [InlineData(
        "disk 2 lying;cut 1-3;timeout 1;run 10;cut 1-2;restart 2;timeout 3;run 10;propose 1;propose 3",
        "ElectionSafety LogMatching")]
    [InlineData("disk * lying;elect 1;propose 1;drop;restart *;timeout 1;run 10", "LeaderAppendOnly")]
    public void Lying_disks_break_these_properties(string text, string properties) =>
        Assert.Equal(properties.Split(' '), Record(Started + text).Frames[^1].Violations.Keys);

    [Fact]
    public void Leader_of_a_term_that_is_already_over_need_not_have_later_commits()
    {
        var last = Record(
            Started + "timeout 1;run 8;delay;delay;cut 1-2 1-3;timeout 2;run 16;heal;deliver VoteResponse").Frames[^1];

        Assert.Equal([("leader", 2ul), ("leader", 3ul)], last.Nodes[..2].Select(node => (node.Role, node.Term)));
        Assert.Equal(2ul, last.Nodes[1].Commit);
        Assert.Empty(last.Violations);
    }

    [Fact]
    public void Recording_ends_where_a_real_node_would_stop()
    {
        var recording = Record(
            Started + "elect 1;disk 2 lying;cut 1-3;propose 1;run 8;cut 1-2;restart 2,3;timeout 3;run 20;heal;run 100");

        Assert.NotEmpty(recording.Frames[^1].Violations);
        Assert.Contains("Invariant violated", recording.Stopped);
    }

    private static Recording Record(string text) => Recorder.Record(ScenarioFile.Parse(text.Replace(';', '\n')));
}
