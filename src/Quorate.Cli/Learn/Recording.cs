using System.Text.Json.Serialization;

namespace Quorate.Cli.Learn;

/// <summary>Everything that the page needs to play a scenario. server.js describes the same types.</summary>
/// <param name="Commands">The scenario's commands, without comments.</param>
/// <param name="Frames">The state after each command, and after each tick of a <c>run</c> command.</param>
/// <param name="Lesson">The text from the scenario's comments.</param>
/// <param name="Nodes">All nodes, including the spare ones.</param>
/// <param name="TimerMax">The longest election timeout.</param>
/// <param name="Stopped">Why the recording ends before its last command, if it does.</param>
/// <param name="Source">The commands and the lesson, as a scenario file without output.</param>
internal sealed record Recording(
    string[] Commands, Frame[] Frames, Lesson Lesson, string[] Nodes, int TimerMax, string? Stopped, string Source);

/// <summary>The state after <c>Ticks</c> ticks of the command at index <c>Command</c>, or after all of it.</summary>
internal sealed record Frame(
    int Command, int? Ticks, int Now, NodeView[] Nodes, MessageView[] Messages, string[] Cuts, LabEvent[] Events,
    RequestView[] Requests, Dictionary<string, string> Violations);

/// <summary>A node. While it is down, this is what its disk holds.</summary>
internal sealed record NodeView(string Name, string Role, ulong Term, string? Vote, string Disk)
{
    public bool IsPaused { get; init; }

    /// <summary>The ticks until its election timeout; null if its timer is not running.</summary>
    public int? Timer { get; init; }

    /// <summary>Whether its term and vote are not on its disk yet.</summary>
    public bool IsVoteUnsynced { get; init; }

    /// <summary>The votes or pre-votes that it has received; null unless it is asking for them.</summary>
    public int? Votes { get; init; }

    public ulong Commit { get; init; }

    /// <summary>The last index that a snapshot has replaced.</summary>
    public ulong Trimmed { get; init; }

    /// <summary>The end of its log.</summary>
    public EntryView[] Entries { get; init; } = [];

    /// <summary>The value of x in its state machine.</summary>
    public string? Value { get; init; }

    public string[] Voters { get; init; } = [];

    public string[] Outgoing { get; init; } = [];

    public string[] Learners { get; init; } = [];

    public FollowerView[] Followers { get; init; } = [];
}

internal sealed record EntryView(ulong Index, ulong Term, string Label, bool IsDurable);

internal sealed record FollowerView(string Name, ulong Match, ulong Next, string State);

/// <summary>A message in flight. <c>Kind</c> and <c>Granted</c> are those of the live Raft view.</summary>
internal sealed record MessageView(string Kind, bool? Granted, string Text)
{
    public int Id { get; init; }

    public string Type { get; init; } = "";

    /// <summary>What the Raft paper or thesis calls it. A response has the name of its request.</summary>
    public string Name { get; init; } = "";

    public string From { get; init; } = "";

    public string To { get; init; } = "";

    public ulong Term { get; init; }

    public int SentAt { get; init; }

    public int DueAt { get; init; }

    public bool Dropped { get; init; }
}

/// <summary>An entry of the timeline, with the method of the core and the note in docs/raft that explain it.</summary>
internal sealed record LabEvent(string Kind, string Text, string Why, string? Method, string Note);

/// <summary>A client's request to a node. Its status is waiting, done, stale, failed or unknown.</summary>
internal sealed record RequestView(string Node, string Text, string Status, string Outcome);

/// <summary>A scenario that the page offers: its text if a server can run it, and otherwise its recording.</summary>
internal sealed record CatalogEntry(string Id, string Title, bool IsLesson, string? Text, Recording? Recording = null);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(CatalogEntry[]))]
internal sealed partial class LabJson : JsonSerializerContext;
