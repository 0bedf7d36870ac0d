using Microsoft.AspNetCore.Http;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Backups;

/// <summary>S3 servers and token services whose certificate comes from a private CA.</summary>
public sealed class S3CertificateTests : IDisposable
{
    private const string EmptyListing = "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>";
    private readonly TestCertificates _ca = new(), _otherCa = new("Other CA");

    [Fact]
    public async Task Unknown_authority_is_rejected_with_advice()
    {
        await using var s3 = await StartAsync(_ca.Node());

        var unset = await ListAsync(s3);
        var other = await ListAsync(s3, $"AWS_CA_BUNDLE={_otherCa.CaFile}");

        Assert.Matches("unknown authority .*Test CA.*set AWS_CA_BUNDLE", unset.Error);
        Assert.Contains($"add that CA's certificate to {_otherCa.CaFile}", other.Error);
        Assert.Empty(s3.Seen);
    }

    [Fact]
    public async Task Variable_overrides_the_profile_and_either_may_name_several_authorities()
    {
        await using var s3 = await StartAsync(_ca.Intermediate().Node());
        var bundle = _ca.Write("pem", $"{File.ReadAllText(_otherCa.CaFile)}\n{File.ReadAllText(_ca.CaFile)}");
        var config = _ca.Write(
            "ini", $"[default]\nca_bundle = {_otherCa.CaFile}\n[profile private]\nca_bundle = {bundle}\n");

        var byVariable = await ListAsync(s3, $"AWS_CONFIG_FILE={config}", $"AWS_CA_BUNDLE={bundle}");
        var byProfile = await ListAsync(s3, $"AWS_CONFIG_FILE={config}", "AWS_PROFILE=private");
        var byOtherProfile = await ListAsync(s3, $"AWS_CONFIG_FILE={config}");

        Assert.True(byVariable.ExitCode == 0, byVariable.Error);
        Assert.True(byProfile.ExitCode == 0, byProfile.Error);
        Assert.Contains("the AWS profile's ca_bundle names", byOtherProfile.Error);
    }

    [Fact]
    public async Task Trusted_authority_does_not_excuse_a_wrong_host_or_an_expired_certificate()
    {
        var past = DateTimeOffset.UtcNow.AddDays(-10);
        await using var misnamed = await StartAsync(_ca.Node("s3", "s3.test"));
        await using var expired = await StartAsync(
            _ca.Issue("s3", [TestCertificates.ServerAuth], ["127.0.0.1"], past, past.AddDays(1)));

        Assert.Contains("s3.test", (await ListAsync(misnamed, $"AWS_CA_BUNDLE={_ca.CaFile}")).Error);
        Assert.Contains("expired", (await ListAsync(expired, $"AWS_CA_BUNDLE={_ca.CaFile}")).Error);
        Assert.Empty(misnamed.Seen.Concat(expired.Seen));
    }

    [Fact]
    public async Task Invalid_bundle_is_named()
    {
        await using var s3 = await StartAsync(_ca.Node());
        var (missing, text) = (Path.Combine(_ca.Directory, "missing.pem"), _ca.Write("pem", "text"));

        Assert.Contains($"BUNDLE {missing} does not exist", (await ListAsync(s3, $"AWS_CA_BUNDLE={missing}")).Error);
        Assert.Contains($"BUNDLE {text} is not a PEM file", (await ListAsync(s3, $"AWS_CA_BUNDLE={text}")).Error);
        Assert.Empty(s3.Seen);
    }

    [Fact]
    public async Task Bundle_also_applies_to_the_token_service()
    {
        await using var sts = await FakeNode.StartAsync(
            static (_, response) => FakeS3.FailAsync(response, 403, "AccessDenied"), _ca.Node().Context);

        var run = await ListAsync(
            sts, $"AWS_CA_BUNDLE={_ca.CaFile}", "AWS_ACCESS_KEY_ID=", "AWS_ROLE_ARN=arn:aws:iam::123456789012:role/a",
            $"AWS_WEB_IDENTITY_TOKEN_FILE={_ca.Write("jwt", "token")}");

        Assert.Matches("cannot assume the role .* access was denied", run.Error);
    }

    public void Dispose()
    {
        _ca.Dispose();
        _otherCa.Dispose();
    }

    private static Task<FakeNode> StartAsync(TestCertificate certificate) =>
        FakeNode.StartAsync(static (_, response) => response.WriteAsync(EmptyListing), certificate.Context);

    private static Task<TestRun> ListAsync(FakeNode server, params string[] variables)
    {
        // The AWS SDK reads this variable from the process environment, not from a command's context.
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        return TestRun.OfAsync(
            ["snapshot", "list", "s3://bucket/p"],
            environment: [.. variables, .. S3Server.VariablesFor($"https://{server.Endpoint}")]);
    }
}
