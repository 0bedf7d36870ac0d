using System.Text.Json;
using System.Text.Json.Serialization;
using Quorate.Client.Admin;

namespace Quorate.Server.Api.Http;

/// <summary>Serializes the responses of the admin routes. Fields appear in the order of their declaration.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(MembersBody))]
[JsonSerializable(typeof(MemberBody))]
[JsonSerializable(typeof(LeaderBody))]
[JsonSerializable(typeof(AlarmsBody))]
[JsonSerializable(typeof(HealthBody))]
[JsonSerializable(typeof(VersionBody))]
[JsonSerializable(typeof(ClusterBody))]
internal sealed partial class AdminJson : JsonSerializerContext;

internal sealed record MembersBody(IEnumerable<MemberJson> Members, bool Changing, ulong ConfigIndex);

internal sealed record MemberBody(MemberJson Member);

internal sealed record LeaderBody(MemberJson? Leader, ulong Term);

internal sealed record AlarmsBody(IEnumerable<AlarmInfo> Alarms);

/// <summary>etcd reports its health as a string, not a boolean, and its clients depend on that.</summary>
internal sealed record HealthBody(string Health, string Reason);

internal sealed record VersionBody(string Etcdserver, string Etcdcluster, string Storage, string Quorate);

/// <summary>The dashboard's <c>cluster</c> event. The reports of the other members are keyed by member id.</summary>
internal sealed record ClusterBody(
    string? User, string? AdminDenial, StatusJson Self, IEnumerable<MemberJson> Members,
    Dictionary<string, ReportJson> Reports, IEnumerable<AlarmInfo> Alarms);

internal sealed record ReportJson(
    bool Linked, string? Error,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] JsonElement? Status);
