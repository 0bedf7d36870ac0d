using System.Text.Json;

namespace Quorate.TestKit;

/// <summary>The fields of <c>GET /status</c> that the scripts use.</summary>
public sealed record NodeStatus(
    string Name,
    string? Leader,
    string Role,
    long Commit,
    long Applied,
    long First,
    string Hash,
    long HashIndex,
    long Syncs,
    bool NoSpace,
    long Damaged,
    long Term)
{
    public bool IsLeader => Role == "leader";

    /// <summary>The names of the stalled members.</summary>
    public string[] Stalled { get; init; } = [];

    public static NodeStatus From(JsonElement json) => new(
        json.GetProperty("me").GetProperty("id").GetString()!,
        json.TryGetProperty("leader", out var leader) && leader.ValueKind == JsonValueKind.Object
            ? leader.GetProperty("id").GetString()
            : null,
        json.GetProperty("role").GetString()!,
        json.GetProperty("commit").GetInt64(),
        json.GetProperty("applied").GetInt64(),
        json.GetProperty("first").GetInt64(),
        json.GetProperty("hash").GetString()!,
        json.GetProperty("hashIndex").GetInt64(),
        json.GetProperty("syncs").GetInt64(),
        json.TryGetProperty("noSpace", out var noSpace) && noSpace.GetBoolean(),
        json.TryGetProperty("damaged", out var damaged) && damaged.ValueKind == JsonValueKind.Object
            ? damaged.GetProperty("files").GetInt64()
            : 0,
        json.GetProperty("term").GetInt64())
    {
        Stalled = json.TryGetProperty("stalled", out var stalled)
            ? [.. stalled.EnumerateArray().Select(static one => one.GetProperty("id").GetString()!)]
            : [],
    };
}
