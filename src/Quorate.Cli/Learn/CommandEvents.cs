using Quorate.Raft;
using Shared;

namespace Quorate.Cli.Learn;

/// <summary>Explains what a command does to the cluster from outside.</summary>
internal static class CommandEvents
{
    /// <summary>Call it before the command runs. Returns null if the command's effects speak for themselves.</summary>
    public static LabEvent? Of(Scenario scenario, string verb, string[] words)
    {
        return verb switch
        {
            "crash" => new(
                "fault", Sentence("crashes", "crash"), "A crash erases everything that is not on disk.", null,
                "durability"),
            "start" or "restart" => new(
                "recovery", Sentence("starts", "start"),
                "A node starts as a follower, with the term, vote and log from its disk. It learns from a leader which "
                + "entries are committed.",
                "StartFirstElectionTimer", "durability"),
            "pause" => new(
                "fault", Sentence("freezes", "freeze"),
                "A paused process, like a frozen virtual machine, handles no messages and notices no time passing.",
                null, "stalls"),
            "resume" => new(
                "recovery", Sentence("resumes", "resume"), "It continues with what it believed when it stopped.",
                "Tick", "stalls"),
            "timeout" => new(
                "election", $"The election timer runs out early on {Nodes()}.",
                scenario.Version == 1
                    ? "Clocks can run fast. That may cause an election, but it cannot break safety."
                    : "This skips the wait. Followers that have lost their leader skip ahead too, and are ready to "
                        + "vote. Those that still hear a leader ignore the campaign.",
                "TickElection", "elections"),
            "disk" => Disk(Nodes(), words[1]),
            "snapshot" => new(
                "log", Sentence("takes a snapshot", "take snapshots"),
                "The node saves its state machine, and deletes the log entries that it has applied.", "TrimPrefix",
                "snapshots"),
            "cut" => new(
                "fault", $"The network is cut: {Links()}.",
                "Messages on these links are lost. The nodes notice only that nothing arrives.", "CheckQuorum",
                "elections"),
            "heal" => new(
                "recovery", words.Length == 0 ? "The network is healed." : $"The network is healed: {Links()}.",
                "Lost messages stay lost. The next heartbeat shows the leader what it must send again.",
                "ResendIfStalled", "probing"),
            "drop" => Messages("dropped", "Raft retries: heartbeats reveal lost appends, and timeouts lost votes."),
            "delay" => Messages(
                $"delayed by {Scenario.DelayTicks} ticks", "A delay can slow Raft down, but it cannot break safety."),
            "duplicate" when scenario.Network.Select(words, scenario.Members.Count)
                .Any(packet => packet.Message is Message.ForwardedProposals) => throw new ScenarioException(
                    "a forwarded write cannot be duplicated, because a real node sends it only once; see "
                    + "docs/raft/forwarding.md"),
            "duplicate" => Messages("duplicated", "A second copy cannot add an entry or count as another vote."),
            _ => null,
        };

        string Nodes() => LabNarrator.List(scenario.Select(words[0]).Select(member => $"{member.Id}").Distinct());

        string Sentence(string one, string many) => $"{Nodes()} {(scenario.Select(words[0]) is [_] ? one : many)}.";

        string Links() => string.Join(", ", words.Select(link => string.Join(
            link.Contains('>') ? " → " : " ↔ ",
            link.Split(['-', '>'], StringSplitOptions.RemoveEmptyEntries).Select(end => $"n{end.TrimStart('n')}"))));

        LabEvent? Messages(string what, string why) => scenario.Network.Select(words, scenario.Members.Count) switch
        {
            [] => null,
            [{ Message: var one }] => new(
                "fault", $"The {one.GetType().Name} from {one.From} to {one.To} is {what}.", why, "Step", "probing"),
            var many => new("fault", $"{many.Length} messages are {what}.", why, "Step", "probing"),
        };
    }

    private static LabEvent Disk(string nodes, string mode) => mode switch
    {
        "stalled" => new(
            "fault", $"The disk stalls on {nodes}.",
            "No fsync completes. Votes and acknowledgements wait for it, but heartbeats do not.", "SendHeld", "stalls"),
        "lying" => new(
            "fault", $"The disk starts to lie on {nodes}.",
            "It reports each fsync as complete, but keeps the data in a cache that a crash erases.", "Persisted",
            "went-back"),
        _ => new(
            "recovery", $"The disk works again on {nodes}.", "It stores what was pending.", "Persisted", "durability"),
    };
}
