using System.Text.Json;
using Quorate.Cli.Learn;
using Shared;

namespace Quorate.Cli.Tests.Learn;

/// <summary>Makes random moves as the page does: it cuts the commands off at a frame, and adds one.</summary>
[Trait("Tier", "Extended")]
public sealed class RewindTests
{
    private const int Moves = 40;

    public static TheoryData<int> MoreSeeds => [.. Enumerable.Range(
        1, int.TryParse(Environment.GetEnvironmentVariable("QUORATE_FUZZ_SEEDS"), out var more) ? more : 12)
        .Except([1, 4])];

    [Theory]
    [MemberData(nameof(MoreSeeds))]
    [Trait("Tier", "Nightly")]
    public void Random_moves_replay_with_more_seeds(int seed) =>
        Random_moves_keep_the_frames_before_them_and_replay_to_the_same_states(seed);

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public void Random_moves_keep_the_frames_before_them_and_replay_to_the_same_states(int seed)
    {
        var (random, mayLie) = (new SeededRandom((ulong)seed), seed % 4 == 0);
        var run = Record(
            $"-cluster voters={(seed % 2 == 0 ? 3 : 5)} spare=1 election=20 heartbeat=8 seed={seed}", "-start *",
            "run 50");
        var states = StatesOf(run);

        for (var move = 0; move < Moves; move++)
        {
            var at = Math.Max(0, run.Frames.Length - 1 - (random.Chance(25) ? random.Below(30) : 0));
            var frame = run.Frames[at];
            var last = frame.Ticks is { } ticks ? $"run {ticks}" : run.Commands[frame.Command];
            run = Record(
                [.. run.Commands[..frame.Command], last, Choose(random, frame, mayLie), $"run {1 + random.Below(12)}"]);

            var before = states;
            states = StatesOf(run);
            Assert.Equal(before[..(at + 1)], states[..(at + 1)]);
            Assert.True(mayLie || (run.Stopped is null && run.Frames[^1].Violations.Count == 0), states[^1]);
        }

        if (run.Stopped is null)
        {
            var saved = ScenarioFile.Parse(string.Join('\n', run.Commands)).ToGolden();
            Assert.Equal(states, StatesOf(Record(saved)));
            Assert.Equal(states[20..], StatesOf(Recorder.Record(ScenarioFile.Parse(saved), from: 20)));
            Assert.Equal(saved, GoldenFile.Run(saved, new Scenario().Execute));
        }
    }

    private static Recording Record(params string[] lines) =>
        Recorder.Record(ScenarioFile.Parse(string.Join('\n', lines)));

    private static string[] StatesOf(Recording run) =>
        [.. run.Frames.Select(frame => JsonSerializer.Serialize(frame, LabJson.Default.Frame))];

    private static string Choose(SeededRandom random, Frame frame, bool mayLie)
    {
        var (node, other) = (Pick(frame.Nodes), Pick(frame.Nodes).Name);
        var name = node.Name;
        var leader = Array.Find(frame.Nodes, one => one.Role == "leader");
        return random.Below(12) switch
        {
            _ when node.Role == "down" => $"start {name}",
            _ when node.IsPaused => $"resume {name}",
            0 => $"{Pick(["crash", "crash", "pause"])} {name}",
            1 => $"cut {name}{Pick(["-", ">"])}{other}",
            2 => "heal",
            3 when node.Timer is not null => $"timeout {name}",
            4 => $"read {name} {Pick(["stale", "default", "consistent"])}",
            5 => $"disk {name} {Pick(["ok", "ok", mayLie ? "lying" : "stalled"])}",
            6 => $"snapshot {name}",
            7 or 8 when frame.Messages.Length > 0 =>
                Move(Pick(["drop", "delay", "duplicate", "deliver"]), Pick(frame.Messages)),
            9 when leader is not null => $"config {leader.Name} " + (leader.Learners.Contains(name)
                ? Members(leader.Voters.Append(name).Distinct(), leader.Learners.Except([name]))
                : Members(leader.Voters.Except([name]), leader.Voters.Contains(name) ? [] : [name])),
            _ => $"propose {name}",
        };

        T Pick<T>(T[] choices) => choices[random.Below(choices.Length)];

        // The page offers no Duplicate for a forwarded write.
        static string Move(string verb, MessageView message) =>
            $"{((verb, message.Type) is ("duplicate", "ForwardedProposals") ? "delay" : verb)} m{message.Id}";

        static string Members(IEnumerable<string> voters, IEnumerable<string> learners) =>
            $"voters={string.Join(',', voters)} learners={string.Join(',', learners)}";
    }
}
