using System.Text.Json;
using System.Text.Json.Serialization;
using Quorate.Cli.Ctl.Printing;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Cli.Offline;

/// <summary>The output of <c>recover --json</c> and <c>reset --json</c>.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(RecoverJson))]
[JsonSerializable(typeof(ResetJson))]
internal sealed partial class OfflineJson : JsonSerializerContext
{
    public static string OfRecovery(RecoveryPlan plan, RecoveredCluster cluster)
    {
        var surveyed = plan.Others.Prepend(plan.Own).Select(survey => new SurveyJson(
            survey.Path, survey.Identity.Name, $"{survey.Identity.Member.Value:x16}", survey.Last.Index.Value,
            survey.Last.Term.Value, survey.Committed.Index.Value, plan.IsTrusted(survey)));
        var report = new RecoverJson(
            plan.Name, $"{cluster.Identity.Cluster:x32}", $"{cluster.Identity.Member.Value:x16}",
            $"{plan.Own.Identity.Cluster:x32}", plan.Own.Last.Index.Value, plan.Own.Last.Term.Value,
            plan.KnownCommitted.Index.Value, cluster.Revision.Value, cluster.Keys, plan.HasMajority, surveyed,
            plan.NotSurveyed.Select(member => member.Name), plan.Doubts,
            plan.HasMajority ? [RecoverReport.MajorityAssumption] : []);
        return EtcdJson.Text(json => JsonSerializer.Serialize(json, report, Default.RecoverJson));
    }

    public static string OfReset(string path, DirectoryIdentity old, DirectoryIdentity now)
    {
        var report = new ResetJson(
            path, now.Name, $"{now.Member}", old.IsUnconfigured ? null : $"{old.Cluster:x32}", $"{old.Member}");
        return EtcdJson.Text(json => JsonSerializer.Serialize(json, report, Default.ResetJson));
    }
}

internal sealed record RecoverJson(
    string Name, string ClusterId, string MemberId, string FromClusterId, ulong LastIndex, ulong LastTerm,
    ulong KnownCommitted, long Revision, long Keys, bool MajoritySurveyed, IEnumerable<SurveyJson> Surveyed,
    IEnumerable<string> NotSurveyed, IEnumerable<string> Doubts, IEnumerable<string> Assumptions);

internal sealed record SurveyJson(
    string DataDir, string Name, string MemberId, ulong LastIndex, ulong LastTerm, ulong KnownCommitted, bool Trusted);

internal sealed record ResetJson(
    string DataDir, string Name, string MemberId, string? FromClusterId, string FromMemberId);
