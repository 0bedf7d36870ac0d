using System.Text.Json.Serialization;

namespace Quorate.Client.Admin;

/// <summary>Reads and writes the bodies of the admin routes without reflection.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(NodeStatus))]
[JsonSerializable(typeof(NewMember))]
[JsonSerializable(typeof(ErrorBody))]
[JsonSerializable(typeof(VersionBody))]
[JsonSerializable(typeof(MembersBody))]
[JsonSerializable(typeof(MemberBody))]
[JsonSerializable(typeof(LeaderBody))]
[JsonSerializable(typeof(TransferBody))]
[JsonSerializable(typeof(AlarmsBody))]
[JsonSerializable(typeof(TopReport))]
internal sealed partial class AdminJson : JsonSerializerContext;

internal sealed record ErrorBody(
    string? Code, string? Message, LeaderHint? Leader, string? Outcome, bool Retryable, string? Refusal);

internal sealed record VersionBody(string? Etcdserver);

internal sealed record MembersBody(IReadOnlyList<MemberDetails>? Members, bool Changing);

internal sealed record MemberBody(MemberDetails? Member);

internal sealed record LeaderBody(MemberDetails? Leader);

internal sealed record TransferBody(string To);

internal sealed record AlarmsBody(IReadOnlyList<AlarmInfo>? Alarms);
