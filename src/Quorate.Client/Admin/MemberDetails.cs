using System.Text.Json.Serialization;

namespace Quorate.Client.Admin;

/// <summary>
/// A member and its replication progress. The progress is null unless the response came from the leader.
/// </summary>
public sealed record MemberDetails
{
    // The generated JSON reader sets missing properties to null, so the defaults are in the getters.

    /// <summary>The name; empty for a member that was added to the cluster but has not started.</summary>
    public string Name { get => field ?? ""; init; }

    /// <summary>The ID, as 16 hexadecimal digits.</summary>
    public string Id { get => field ?? ""; init; }

    /// <summary>The URLs at which the other members reach this member.</summary>
    public IReadOnlyList<string> PeerUrls { get => field ?? []; init; }

    /// <summary>The URLs at which the member serves clients; empty until it has published them.</summary>
    public IReadOnlyList<string> ClientUrls { get => field ?? []; init; }

    /// <summary><c>voter</c>, <c>learner</c>, <c>announced</c> (not started) or <c>leaving</c>.</summary>
    public string State { get => field ?? "unknown"; init; }

    /// <summary>Whether the member is the leader.</summary>
    [JsonPropertyName("leader")]
    public bool IsLeader { get; init; }

    /// <summary>The highest log index known to be replicated on the member.</summary>
    public ulong? Match { get; init; }

    /// <summary>How many log entries the member is behind the leader.</summary>
    public long? LagEntries { get; init; }

    /// <summary>How many bytes the member is behind the leader.</summary>
    public long? LagBytes { get; init; }

    /// <summary>How far the member has caught up, as a percentage.</summary>
    public int? Percent { get; init; }

    /// <summary>Milliseconds since the leader last heard from the member.</summary>
    public long? LastContactMs { get; init; }

    /// <summary>Whether the member's state is <c>voter</c>.</summary>
    [JsonIgnore]
    public bool IsVoter => State == "voter";

    /// <summary>
    /// Whether etcd's API reports the member as a learner, as it also does for one that was added but has not started.
    /// </summary>
    [JsonIgnore]
    public bool IsLearner => State is "learner" or "announced";
}
