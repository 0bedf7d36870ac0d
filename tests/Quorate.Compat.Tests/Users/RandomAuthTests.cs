using System.Globalization;
using System.Security.Cryptography;
using Quorate.Compat.Tests.Alike;
using Quorate.Compat.Tests.Servers;
using Xunit.Abstractions;

namespace Quorate.Compat.Tests.Users;

/// <summary>
/// Real etcd and Quorate get the same random calls while users, roles and permissions change. COMPAT_AUTH_CALLS sets
/// the number of calls for each token type.
/// </summary>
public sealed class RandomAuthTests(ITestOutputHelper output)
{
    private const int CallsPerSeed = 1000;

    private static readonly string[] Errors =
    [
        "FailedPrecondition: etcdserver: root user does not exist",
        "FailedPrecondition: etcdserver: root user does not have root role",
        "FailedPrecondition: etcdserver: user name already exists",
        "FailedPrecondition: etcdserver: user name not found",
        "FailedPrecondition: etcdserver: role name already exists",
        "FailedPrecondition: etcdserver: role name not found",
        "FailedPrecondition: etcdserver: role is not granted to the user",
        "FailedPrecondition: etcdserver: permission is not granted to the role",
        "FailedPrecondition: etcdserver: authentication is not enabled",
        "InvalidArgument: etcdserver: user name is empty",
        "InvalidArgument: etcdserver: role name is empty",
        "InvalidArgument: etcdserver: invalid auth management",
        "InvalidArgument: etcdserver: authentication failed, invalid user ID or password",
        "Unknown: auth: authentication failed, password was given for no password user",
        "Unauthenticated: etcdserver: invalid auth token",
        LaterChecks.Denied,
    ];

    [TheoryNeeding(Needs.Etcd)]
    [InlineData("simple")]
    [InlineData("jwt")]
    public async Task Responses_to_random_auth_calls_match_etcd(string tokens)
    {
        var calls = int.Parse(
            Environment.GetEnvironmentVariable("COMPAT_AUTH_CALLS") ?? "600", CultureInfo.InvariantCulture);
        var seeds = (calls + CallsPerSeed - 1) / CallsPerSeed;
        var keyFile = Path.GetTempFileName();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        await File.WriteAllTextAsync(keyFile, key.ExportECPrivateKeyPem());
        var pair = new Members(tokens == "jwt" ? $"jwt,sign-method=ES256,priv-key={keyFile},ttl=10h" : tokens);
        var findings = new Findings();
        try
        {
            await pair.InitializeAsync();
            for (var seed = 1; seed <= seeds; seed++)
            {
                using var etcd = new Side("etcd", pair.EtcdUrls[0], Seeds.SpeaksJson(seed));
                using var quorate = new Side("quorate", pair.QuorateUrls[0], Seeds.SpeaksJson(seed));
                await new AuthComparison(etcd, quorate, findings, seed).RunAsync(Math.Min(calls, CallsPerSeed));
                Assert.True(findings.Differences.Count == 0, $"seed {seed}\n{string.Join('\n', findings.Differences)}");
            }
        }
        finally
        {
            await pair.DisposeAsync();
            File.Delete(keyFile);
        }

        foreach (var (outcome, count) in findings.Outcomes)
        {
            output.WriteLine($"{count,8}  {outcome}");
        }

        // Check the coverage of the random calls. With 20 or more seeds, they must produce every error in Errors and
        // trigger every permission check in LaterChecks.Rules.
        string[] expected = seeds < 20
            ? [LaterChecks.Denied]
            : [.. Errors, .. LaterChecks.Rules, .. tokens == "jwt" ? LaterChecks.JwtOutcomes : []];
        Assert.Empty(expected.Except(findings.Outcomes.Keys));
    }

    private sealed class Members(string tokens)
        : Pair(members: 1, "--bcrypt-cost", "4", "--auth-token-ttl", "36000", "--auth-token", tokens);
}
