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
[JsonSerializable(typeof(NodeStatus))]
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
    Dictionary<string, ReportJson> Reports, IEnumerable<AlarmInfo> Alarms, VerdictJson Health);

/// <summary>The health verdict, worded for the dashboard. Its headline is "label: summary".</summary>
/// <param name="Verdict">The word that <c>quorate status --check</c> prints.</param>
/// <param name="Label">The state, in a word or two.</param>
/// <param name="Summary">The main cause, or how many failures the cluster tolerates.</param>
/// <param name="Down">The names of the members that take no part in Raft.</param>
/// <param name="Problems">All problems, and then this member's notices.</param>
internal sealed record VerdictJson(
    string Verdict, string Label, string Summary, IEnumerable<string> Down, IEnumerable<ProblemJson> Problems);

internal sealed record ProblemJson(string Code, string Severity, string? Member, string Text);

internal sealed record ReportJson(
    bool Linked, string? Error,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] JsonElement? Status);
