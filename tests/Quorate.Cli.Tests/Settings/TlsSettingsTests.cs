using System.Security.Authentication;
using Quorate.Cli.Tests.Fakes;
using Quorate.Server;

namespace Quorate.Cli.Tests.Settings;

/// <summary>
/// Tests the parsing of etcd's TLS flags, environment variables and config file keys. The certificate and key files
/// that they name are never opened.
/// </summary>
public sealed class TlsSettingsTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    [Fact]
    public void The_command_line_of_kubeadm_is_valid()
    {
        var server = ServerOf(StartLineRun.Of(
            "--advertise-client-urls=https://10.0.0.1:2379 --cert-file=/pki/server.crt --client-cert-auth=true "
            + "--data-dir=/var/lib/etcd --feature-gates=InitialCorruptCheck=true "
            + "--initial-advertise-peer-urls=https://10.0.0.1:2380 --initial-cluster=cp1=https://10.0.0.1:2380 "
            + "--key-file=/pki/server.key --listen-client-urls=https://127.0.0.1:2379,https://10.0.0.1:2379 "
            + "--listen-metrics-urls=http://127.0.0.1:2381 --listen-peer-urls=https://10.0.0.1:2380 --name=cp1 "
            + "--peer-cert-file=/pki/peer.crt --peer-client-cert-auth=true --peer-key-file=/pki/peer.key "
            + "--peer-trusted-ca-file=/pki/ca.crt --snapshot-count=10000 --trusted-ca-file=/pki/ca.crt "
            + "--watch-progress-notify-interval=5s"));

        Assert.Empty(server.Validate());
        Assert.Equal(("/pki/server.crt", "/pki/server.key", "/pki/ca.crt", true), Main(server.ClientTls));
        Assert.Equal(("/pki/peer.crt", "/pki/peer.key", "/pki/ca.crt", true), Main(server.PeerTls));

        static (string?, string?, string?, bool) Main(TlsOptions tls) =>
            (tls.CertFile, tls.KeyFile, tls.TrustedCaFile, tls.ClientCertAuth);
    }

    [Fact]
    public void Client_and_peer_tls_settings_are_bound_separately()
    {
        var server = ServerOf(StartLineRun.Of(
            "--client-cert-file=a --client-key-file=b --client-crl-file=c --client-cert-allowed-hostname=d,e "
            + "--peer-client-cert-file=f --peer-client-key-file=g --peer-crl-file=h --peer-cert-allowed-cn=i "
            + "--experimental-peer-skip-client-san-verification --peer-auto-tls --tls-max-version TLS1.2",
            ("ETCD_PEER_CERT_ALLOWED_HOSTNAME", "j"), ("QUORATE_CIPHER_SUITES", "k, l"),
            ("ETCD_SELF_SIGNED_CERT_VALIDITY", "7")));

        Assert.Equal("a b c d,e  k,l False False 7 Tls12", Others(server.ClientTls));
        Assert.Equal("f g h j i k,l True True 7 Tls12", Others(server.PeerTls));

        static string Others(TlsOptions tls) => string.Join(
            ' ', tls.ClientCertFile, tls.ClientKeyFile, tls.CrlFile, string.Join(',', tls.AllowedHostnames),
            string.Join(',', tls.AllowedCommonNames), string.Join(',', tls.CipherSuites),
            tls.SkipClientSanVerification, tls.AutoTls, tls.SelfSignedCertValidityYears, tls.MaxVersion);
    }

    [Fact]
    public void Sections_of_the_config_file_apply_unless_a_flag_or_variable_overrides_them()
    {
        File.WriteAllText(
            _file,
            """
            client-transport-security:
              cert-file: file.crt
              key-file: file.key
              client-cert-auth: true
            peer-transport-security:
              trusted-ca-file: ca.crt
              allowed-cn: [n1, n2]
              skip-client-san-verification: true
            tls-min-version: TLS1.3
            """);

        var run = StartLineRun.Of($"--config-file {_file} --client-cert-auth=false", ("ETCD_KEY_FILE", "env.key"));

        var (client, peer) = (ServerOf(run).ClientTls, ServerOf(run).PeerTls);
        Assert.Equal(("file.crt", "env.key", false), (client.CertFile, client.KeyFile, client.ClientCertAuth));
        Assert.Equal((null, "ca.crt", true), (peer.CertFile, peer.TrustedCaFile, peer.SkipClientSanVerification));
        Assert.Equal(["n1", "n2"], peer.AllowedCommonNames);
        Assert.Equal((SslProtocols.Tls13, SslProtocols.Tls13), (client.MinVersion, peer.MinVersion));
        Assert.Empty(run.Settings.Unused);
    }

    [Fact]
    public void An_unsupported_tls_version_is_rejected() =>
        Assert.Equal("--tls-min-version '1.1' is not TLS1.2 or TLS1.3", StartLineRun.Of("--tls-min-version=1.1").Fault);

    [Theory]
    [InlineData("--listen-client-urls=https://127.0.0.1:1", "requires --cert-file and --key-file, or --auto-tls")]
    [InlineData("--listen-peer-urls=unixs://localhost:1", "requires --peer-cert-file and --peer-key-file")]
    public void A_tls_url_needs_a_certificate(string line, string expected) =>
        Assert.Contains(expected, Assert.Single(ServerOf(StartLineRun.Of(line)).Validate()), StringComparison.Ordinal);

    [Fact]
    public void Join_settings_use_the_https_peer_url_and_a_password_from_a_file_or_the_environment()
    {
        const string Line = "--join=https://n1:2379 --join-user=root --listen-peer-urls=https://127.0.0.1:2380";
        File.WriteAllText(_file, " pass:word\r\n");

        var fromFile = ServerOf(StartLineRun.Of($"{Line} --join-password-file={_file}")).Join;
        var fromVariable = ServerOf(StartLineRun.Of(Line, ("QUORATE_JOIN_PASSWORD", "secret"))).Join;

        Assert.Equal(["https://127.0.0.1:2380"], fromFile.Addresses);
        Assert.Equal(("root", " pass:word"), (fromFile.Credentials?.UserName, fromFile.Credentials?.Password));
        Assert.Equal("secret", fromVariable.Credentials?.Password);
        Assert.DoesNotContain("secret", fromVariable.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--join-user=root:secret", "--join-user takes only a name, and requires --join-password-file or")]
    [InlineData("--join-password-file=f", "--join-password-file requires --join-user")]
    [InlineData("--join-user=root --join-password-file=/", "--join-password-file cannot be read")]
    public void Incomplete_join_credentials_are_rejected_without_showing_a_password(string line, string expected)
    {
        var fault = StartLineRun.Of(line).Fault;

        Assert.StartsWith(expected, fault, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", fault, StringComparison.Ordinal);
    }

    public void Dispose() => File.Delete(_file);

    private static ServerOptions ServerOf(StartLineRun run)
    {
        Assert.Empty(run.Faults);
        return run.Settings.ToServerOptions();
    }
}
