using System.Text.Json.Serialization;
using Quorate.Client.Admin;

namespace Quorate.Server.Api.Http;

/// <summary>The bodies of <c>/top</c> and <c>/policies</c>.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(TopReport))]
[JsonSerializable(typeof(PoliciesBody))]
internal sealed partial class UsageJson : JsonSerializerContext;

/// <summary>The response to listing, setting or deleting policies. Each has only its own fields.</summary>
internal sealed record PoliciesBody(
    IEnumerable<PrefixPolicyBody>? Prefixes = null, IEnumerable<UserPolicyBody>? Users = null, long? Revision = null,
    bool? Existed = null);

internal sealed record PrefixPolicyBody(
    string Prefix, byte[] PrefixBase64, long KeepHistorySeconds, long MaxBytes, long MaxKeys, long UsedBytes,
    long UsedKeys, long StoredBytes, long MaxStoredBytes);

internal sealed record UserPolicyBody(
    string User, long MaxRequestsPerSecond, long MaxWatchers, long MaxLeases, long UsedWatchers, long UsedLeases);
