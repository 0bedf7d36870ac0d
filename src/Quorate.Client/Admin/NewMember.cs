using System.Text.Json.Serialization;

namespace Quorate.Client.Admin;

/// <summary>Describes a member to add.</summary>
public sealed record NewMember
{
    /// <summary>The member's name; null for the name that the node was started with.</summary>
    public string? Name { get; init; }

    /// <summary>
    /// The URLs at which the other members reach the new member, such as <c>http://10.0.0.4:2380</c>.
    /// </summary>
    public required IReadOnlyList<string> PeerUrls { get; init; }

    /// <summary>Whether the member stays a learner until it is promoted explicitly.</summary>
    [JsonPropertyName("learner")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool StaysLearner { get; init; }

    /// <summary>Whether to register the member before its process is started, as etcd does.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Announce { get; init; }
}
