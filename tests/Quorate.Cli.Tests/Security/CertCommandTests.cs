using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Quorate.Cli.Certs;
using Quorate.Cli.Errors;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Security;

public sealed class CertCommandTests : IDisposable
{
    private const string Server = "1.3.6.1.5.5.7.3.1";
    private const string Client = "1.3.6.1.5.5.7.3.2";
    private readonly TempFolder _parent = new();

    private string Certs => Path.Combine(_parent, "certs");

    public void Dispose() => _parent.Dispose();

    [Fact]
    public async Task Certificates_for_three_local_nodes_and_the_root_user_are_created_by_default()
    {
        var run = await CertAsync();

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        Assert.Equal(
            from stem in new[] { "ca", "client-root", "node-n1", "node-n2", "node-n3" }
            from extension in new[] { "crt", "key" }
            select $"{stem}.{extension}",
            Snapshot().Keys);
        Assert.Equal(["localhost", "127.0.0.1", "::1"], CertificateAuthority.HostsOf(Load("node-n2")));
        Assert.Contains("These commands bootstrap a new, empty cluster.", run.Out);
        Assert.Contains("n1=https://127.0.0.1:2380,n2=https://127.0.0.1:2390,n3=https://127.0.0.1:2400", run.Out);
        Assert.Contains("--peer-client-cert-auth --peer-cert-allowed-cn quorate-node", run.Out);
        Assert.Contains($"{Load("client-root").NotAfter.ToUniversalTime():yyyy-MM-dd}", run.Out);
        if (!OperatingSystem.IsWindows())
        {
            foreach (var key in Directory.GetFiles(Certs, "*.key"))
            {
                Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(key));
            }
        }
    }

    [Fact]
    public async Task Node_certificate_is_valid_for_server_authentication_but_a_client_certificate_is_not()
    {
        await CertAsync("--node", "root=10.0.0.1,DB1.example.com.,n2=[fd00::2]", "--node", "db3", "--client", "app");

        Assert.True(IsTrusted("node-root", Server) && IsTrusted("node-root", Client));
        Assert.True(IsTrusted("client-app", Client));
        Assert.False(IsTrusted("client-app", Server));
        Assert.Equal(("CN=quorate-node", "CN=app"), (Load("node-root").Subject, Load("client-app").Subject));
        Assert.True(Load("node-root").MatchesHostname("10.0.0.1"));
        Assert.True(Load("node-root").MatchesHostname("db1.example.com"));
        Assert.True(Load("node-n2").MatchesHostname("fd00::2") && Load("node-db3").MatchesHostname("db3"));
        Assert.False(Load("node-n2").MatchesHostname("10.0.0.1"));
        Assert.True(Load("client-app").NotBefore < DateTime.Now.AddMinutes(-30));
    }

    [Fact]
    public async Task Running_the_command_again_adds_certificates_without_changing_existing_files()
    {
        await CertAsync();
        var before = Snapshot();

        var same = await CertAsync();
        var added = await CertAsync("--node", "n1", "--node", "n4=10.0.0.4", "--client", "app");

        Assert.Contains("Nothing was changed", same.Out);
        Assert.Equal(0, added.ExitCode);
        Assert.Empty(before.Except(Snapshot()));
        Assert.True(IsTrusted("node-n4", Server) && IsTrusted("client-app", Client));
    }

    [Fact]
    public async Task Node_certificate_can_be_renewed_without_its_key_file_and_keeps_its_hosts_and_public_key()
    {
        await CertAsync("--node", "n1=10.0.0.1", "--client", "app", "--valid-for", "1h");
        var moved = Path.Combine(_parent, "n1.key");
        File.Move(FileOf("node-n1.key"), moved);
        var before = Snapshot();

        var run = await CertAsync("--renew", "--valid-for", "9000d");

        Assert.Equal(0, run.ExitCode);
        Assert.Equal(["client-app.crt", "node-n1.crt"], Snapshot().Except(before).Select(file => file.Key));
        using var pair = X509Certificate2.CreateFromPemFile(FileOf("node-n1.crt"), moved);
        Assert.True(pair.MatchesHostname("10.0.0.1") && IsTrusted("node-n1", Server));
        Assert.Equal(Load("ca").NotAfter, pair.NotAfter);
    }

    [Fact]
    public async Task Adding_a_host_to_a_certificate_requires_renewing_it()
    {
        await CertAsync("--node", "n1=10.0.0.1");

        await AssertRejectedAsync(1, "is not valid for 10.0.0.9", "--client", "app", "--node", "n1=10.0.0.9");
        await CertAsync("--node", "n1=10.0.0.9", "--renew");

        Assert.True(Load("node-n1").MatchesHostname("10.0.0.9"));
        Assert.False(Load("node-n1").MatchesHostname("10.0.0.1"));
    }

    [Fact]
    public async Task Existing_certificates_stay_trusted_after_the_CA_certificate_is_recreated_from_its_key()
    {
        await CertAsync();
        File.Delete(FileOf("ca.crt"));

        Assert.Equal(0, (await CertAsync()).ExitCode);
        Assert.True(IsTrusted("node-n1", Server));
    }

    [Fact]
    public async Task An_existing_RSA_CA_is_used()
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=Own", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using var own = request.CreateSelfSigned(DateTimeOffset.Now.AddDays(-1), DateTimeOffset.Now.AddDays(9));
        Directory.CreateDirectory(Certs);
        File.WriteAllText(FileOf("ca.crt"), own.ExportCertificatePem());
        File.WriteAllText(FileOf("ca.key"), key.ExportRSAPrivateKeyPem().ReplaceLineEndings("\r\n"));

        await CertAsync();

        Assert.Equal("CN=Own", Load("node-n1").Issuer);
        Assert.True(IsTrusted("node-n1", Server));
    }

    [Theory]
    [InlineData("ca.key", null, "ca.key is missing")]
    [InlineData("ca.key", "node-n1.key", "is not the key of")]
    [InlineData("ca.key", "ca.crt", "is not an unencrypted EC or RSA private key")]
    [InlineData("ca.crt", "ca.key", "is not a PEM certificate")]
    [InlineData("ca.*", null, "exists but its CA does not")]
    [InlineData("node-n1.key", "node-n2.key", "does not match")]
    public async Task Missing_or_mismatched_files_fail_the_command_and_leave_the_directory_unchanged(
        string damaged, string? replacement, string message)
    {
        await CertAsync();
        foreach (var file in Directory.GetFiles(Certs, damaged))
        {
            File.Delete(file);
            if (replacement is not null)
            {
                File.Copy(FileOf(replacement), file);
            }
        }

        await AssertRejectedAsync(1, message, "--node", "n1", "--client", "app");
    }

    [Theory]
    [InlineData("not a valid name", "--client", "../app")]
    [InlineData("not a valid name", "--client", "app\n.")]
    [InlineData("not a valid name", "--client", "")]
    [InlineData("not a valid name", "--node", "a/b=10.0.0.1")]
    [InlineData("is reserved", "--client", "quorate-node")]
    [InlineData("more than once", "--client", "app,App")]
    [InlineData("without a scheme or port", "--node", "n1=https://10.0.0.1:2380")]
    [InlineData("without a scheme or port", "--node", "n1=[::1]:2380")]
    [InlineData("not a host name or IP address", "--node", "n1=10.0.1")]
    [InlineData("not a host name or IP address", "--node", "n1=10.0.0.256")]
    [InlineData("not a host name or IP address", "--node", "n1=")]
    [InlineData("nothing can connect to 0.0.0.0", "--node", "n1=0.0.0.0")]
    [InlineData("not a duration", "--valid-for", "365")]
    public Task Invalid_arguments_create_nothing(string message, params string[] args) =>
        AssertRejectedAsync(2, message, args);

    [Fact]
    public async Task Renewing_a_certificate_that_does_not_exist_is_an_error()
    {
        await AssertRejectedAsync(1, "has no certificates to renew", "--renew");
        await CertAsync();
        await AssertRejectedAsync(1, "client-rot.crt does not exist", "--renew", "--client", "rot");
    }

    [Fact]
    public void A_failed_write_overwrites_nothing_and_removes_the_new_files()
    {
        Directory.CreateDirectory(Certs);
        File.WriteAllText(FileOf("b.key"), "old");
        PemFile[] files = [new(FileOf("a.key"), "new", IsKey: true), new(FileOf("b.key"), "new", IsKey: true)];

        var fault = Assert.Throws<CommandException>(() => new CertificateDirectory(Certs).Write(files));

        Assert.EndsWith("nothing was changed", fault.Message);
        Assert.Equal([new("b.key", "old")], Snapshot().ToArray());
    }

    private async Task AssertRejectedAsync(int exitCode, string message, params string[] args)
    {
        var before = Snapshot();

        var run = await CertAsync(args);

        Assert.Contains(message, run.Error);
        Assert.Equal((exitCode, ""), (run.ExitCode, run.Out));
        Assert.Equal(before, Snapshot());
    }

    private Task<TestRun> CertAsync(params string[] args) => TestRun.OfAsync(["cert", "--dir", Certs, .. args]);

    private string FileOf(string name) => Path.Combine(Certs, name);

    private X509Certificate2 Load(string stem) =>
        X509Certificate2.CreateFromPem(File.ReadAllText(FileOf($"{stem}.crt")));

    private SortedDictionary<string, string> Snapshot() => new(
        Directory.GetFiles(_parent, "*", SearchOption.AllDirectories)
            .ToDictionary(file => Path.GetRelativePath(Certs, file), File.ReadAllText),
        StringComparer.Ordinal);

    private bool IsTrusted(string stem, string purpose)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.CustomTrustStore.Add(Load("ca"));
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(purpose));
        return chain.Build(Load(stem));
    }
}
