using System.Text.Json.Serialization;

namespace Quorate.Cli.Serve.Supervised;

/// <summary>
/// A trace record about a node of <c>quorate dev</c>, such as a message that it sent or its Raft state. Exactly one of
/// the optional properties is set. Nodes write these records to standard output as JSON lines, and <c>quorate dev</c>
/// passes them on to the dashboard. They contain no keys or values.
/// </summary>
/// <param name="Node">The node's name.</param>
internal sealed record TraceLine(string Node)
{
    /// <summary>
    /// Milliseconds since the Unix epoch. All nodes run on one machine, so their trace lines can be ordered by this
    /// time.
    /// </summary>
    public static double Now => (DateTime.UtcNow - DateTime.UnixEpoch).TotalMilliseconds;

    public double At { get; init; } = Now;

    public TracedMessage? Message { get; init; }

    public TracedState? State { get; init; }

    public TracedEvent? Event { get; init; }

    public TracedProcess? Process { get; init; }
}

/// <summary>A Raft message that the node sent.</summary>
/// <param name="To">The receiver's name.</param>
/// <param name="Kind">For example <c>vote</c>, <c>append</c> or <c>heartbeat</c>.</param>
/// <param name="Term">The term in the message.</param>
/// <param name="Granted">Whether a response is positive; null for a request.</param>
/// <param name="Dropped">Whether it was dropped for lack of a link.</param>
/// <param name="Count">How many messages this sample stands for, including itself.</param>
internal sealed record TracedMessage(string To, string Kind, ulong Term, bool? Granted, bool Dropped, int Count);

/// <summary>The node's Raft state.</summary>
/// <param name="Role">Follower, pre-candidate, candidate, leader, learner or removed, in lowercase.</param>
/// <param name="Term">Its current term.</param>
/// <param name="Leader">The leader that it knows of.</param>
/// <param name="Commit">Its commit index.</param>
/// <param name="Last">The index of its last entry.</param>
/// <param name="Terms">The terms of its last few entries, ending at <paramref name="Last"/>.</param>
/// <param name="Voters">The voters in its configuration.</param>
/// <param name="Learners">The learners in its configuration.</param>
internal sealed record TracedState(
    string Role, ulong Term, string? Leader, ulong Commit, ulong Last, ulong[] Terms, string[] Voters,
    string[] Learners);

/// <summary>An entry of the timeline.</summary>
/// <param name="Kind">Selects its icon and color; timeline.js lists the kinds.</param>
/// <param name="Text">What happened, in one sentence.</param>
/// <param name="Why">The rule of Raft behind it.</param>
internal sealed record TracedEvent(string Kind, string Text, string Why);

/// <summary>The node's process, as the supervisor sees it.</summary>
/// <param name="Pid">Null while the node is not running.</param>
/// <param name="Started">Whether the process has finished starting.</param>
/// <param name="Paused">Whether the process is suspended.</param>
/// <param name="Isolated">Whether it is cut off from its peers.</param>
internal sealed record TracedProcess(int? Pid, bool Started, bool Paused, bool Isolated);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(TraceLine[]))]
internal sealed partial class TraceJson : JsonSerializerContext;
