using System.Security.Cryptography.X509Certificates;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Security;

public sealed class CertRevokeTests : IDisposable
{
    private readonly TempFolder _certs = new();

    public void Dispose() => _certs.Dispose();

    [Fact]
    public async Task Revoking_a_renewed_certificate_also_revokes_its_earlier_versions()
    {
        await CertAsync("--client", "app,other", "--node", "n1");
        List<X509Certificate2> revoked = [Load("client-app")];
        for (var i = 0; i < 2; i++)
        {
            await CertAsync("--renew");
            revoked.Add(Load("client-app"));
        }

        revoked.Add(Load("node-n1"));

        await CertAsync("revoke", "--client", "app");
        await CertAsync("revoke", FileOf("node-n1.crt"));
        await CertAsync("--renew");

        Assert.Equal(4, revoked.DistinctBy(static one => one.SerialNumber).Count(IsRevoked));
        Assert.False(File.Exists(FileOf("client-app.crt")) || File.Exists(FileOf("node-n1.key")));
        await CertAsync("--client", "app");
        Assert.NotEqual(revoked[0].GetPublicKey(), Load("client-app").GetPublicKey());
        Assert.False(IsRevoked(Load("client-app")) || IsRevoked(Load("client-other")));
    }

    [Fact]
    public async Task Renew_rejects_a_revoked_certificate_even_if_its_file_is_restored()
    {
        await CertAsync("--client", "app");
        await CertAsync("revoke", "--client", "app");
        File.Move(FileOf("client-app.crt.revoked"), FileOf("client-app.crt"));

        var run = await RunAsync("--renew");

        Assert.Contains("is revoked", run.Error);
        Assert.True(IsRevoked(Load("client-app")));
    }

    [Theory]
    [InlineData("revoke --client app --client typo", "client-typo.crt does not exist")]
    [InlineData("revoke ca.crt", "is the CA itself")]
    [InlineData("revoke foreign.crt", "was not issued by")]
    [InlineData("--client=app revoke", "cannot come before")]
    public async Task An_invalid_revoke_command_changes_nothing(string line, string expected)
    {
        using var foreign = new TestCertificates();
        File.Copy(foreign.Client().CertFile, FileOf("foreign.crt"));
        await CertAsync("--client", "app");
        await CertAsync("revoke");
        var before = File.ReadAllText(FileOf("ca.crl"));

        var run = await RunAsync([.. line.Split(' ').Select(word => word.Contains('.') ? FileOf(word) : word)]);

        Assert.NotEqual(0, run.ExitCode);
        Assert.Contains(expected, run.Error);
        Assert.Equal(before, File.ReadAllText(FileOf("ca.crl")));
        Assert.False(IsRevoked(Load("client-app")));
    }

    private async Task CertAsync(params string[] args)
    {
        var run = await RunAsync(args);
        Assert.Equal((0, ""), (run.ExitCode, run.Error));
    }

    private Task<TestRun> RunAsync(params string[] args) => TestRun.OfAsync(["cert", .. args, "--dir", _certs]);

    private string FileOf(string name) => Path.Combine(_certs, name);

    private X509Certificate2 Load(string stem) =>
        X509Certificate2.CreateFromPem(File.ReadAllText(FileOf($"{stem}.crt")));

    private bool IsRevoked(X509Certificate2 certificate) => CertificateRevocationListBuilder
        .LoadPem(File.ReadAllText(FileOf("ca.crl")), out _).RemoveEntry(certificate.SerialNumberBytes.Span);
}
