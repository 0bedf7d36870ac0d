using System.Security.Authentication;
using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Quorate.Server.Tests.Embedding;

/// <summary>How <c>AddQuorateServer</c> reads its section. No node is started.</summary>
public sealed class ConfigurationTests
{
    private static readonly string Root = Path.GetFullPath("app");

    [Fact]
    public void Default_settings_give_a_single_node_cluster_on_ports_2379_and_2380()
    {
        var options = Bind("{}");

        var (server, member) = (options.ToServerOptions(Root), options.ToMemberOptions(Root));
        Assert.Equal(["http://localhost:2379"], server.ListenClientUrls);
        Assert.Equal(["http://localhost:2380"], server.ListenPeerUrls);
        Assert.Equal(["http://localhost:2380"], Assert.Single(member.InitialCluster).PeerUrls);
        Assert.Equal(Path.Combine(Root, "default.quorate"), member.DataDirectory);
    }

    [Theory]
    [InlineData("{}", true)]
    [InlineData("""{ "QuotaBytes": 2147483648 }""", false)]
    public void Node_uses_the_default_quota_unless_one_is_configured(string json, bool isDefault) =>
        Assert.Equal(isDefault, Bind(json).ToMemberOptions(Root).HasDefaultQuota);

    [Theory]
    [InlineData("{}", true)]
    [InlineData("""{ "History": { "Period": "1h" } }""", false)]
    public void HasDefaultHistory_is_true_unless_history_retention_is_configured(string json, bool isDefault) =>
        Assert.Equal(isDefault, Bind(json).ToMemberOptions(Root).HasDefaultHistory);

    [Fact]
    public void Options_are_read_from_configuration_and_can_be_overridden_in_code()
    {
        var options = Bind(
            """
            {
              "name": "a", "DataDirectory": "data", "SnapshotCount": 5, "Compat": "raftdb",
              "ListenClientUrls": ["https://10.0.0.1:1", "http://10.0.0.1:2"], "ListenPeerUrls": "http://10.0.0.1:3",
              "ElectionTimeout": "2s", "HeartbeatInterval": "00:00:00.250", "History": { "Revisions": 7 },
              "ClientTls": { "CertFile": "a.pem", "KeyFile": "a.key", "MaxVersion": "TLS1.2" },
              "Auth": { "Jwt": { "SignMethod": "RS256", "PrivateKeyFile": "jwt.key" } },
              "Join": { "Targets": "b:1, c:1", "User": "root", "Password": " secret" },
              "ValueCacheBytes": 8, "SnapshotSendBytesPerSecond": 9, "MemoryLimitBytes": "256MiB",
              "Web": { "Hosts": ["kv.example"] }, "Limits": { "RequestBytes": 4000000 }
            }
            """,
            static options => options.SnapshotCount += 1);

        var (server, member) = (options.ToServerOptions(Root), options.ToMemberOptions(Root));
        Assert.Equal(("a", Path.Combine(Root, "data"), 6), (member.Name, member.DataDirectory, member.SnapshotCount));
        Assert.Equal(["https://10.0.0.1:1", "http://10.0.0.1:2"], server.ListenClientUrls);
        Assert.Equal((2000, 250), (member.ElectionTimeout.TotalMilliseconds, member.HeartbeatInterval.Milliseconds));
        Assert.Equal((8, 9), (member.ValueCacheBytes, member.SnapshotSendBytesPerSecond));
        Assert.Equal(256 << 20, server.MemoryLimitBytes);
        Assert.Equal(new Node.HistoryKept(Period: null, 7), member.History);
        Assert.Equal(Path.Combine(Root, "a.pem"), server.ClientTls.CertFile);
        Assert.Equal(SslProtocols.Tls12, server.ClientTls.MaxVersion);
        Assert.Equal(Path.Combine(Root, "jwt.key"), server.Auth.Jwt!.PrivateKeyFile);
        Assert.Equal(["b:1", "c:1"], server.Join.Targets);
        Assert.Equal(["10.0.0.1:3"], server.Join.Addresses);
        Assert.Equal(" secret", server.Join.Credentials!.Password);
        Assert.True(member.StartsUnconfigured);
        Assert.Equal(["kv.example"], server.Web.Hosts);
        Assert.Equal((Compat.Raftdb, 8_000_000), (server.Compat, server.BodyBytesMax));
    }

    [Fact]
    public void TLS_1_3_can_be_required_except_on_macOS()
    {
        const string Json = """{ "ClientTls": { "CertFile": "a.pem", "KeyFile": "a.key", "MinVersion": "TLS1.3" } }""";

        if (OperatingSystem.IsMacOS())
        {
            Assert.Contains("on macOS", Assert.Throws<OptionsValidationException>(() => Bind(Json)).Message);
        }
        else
        {
            Assert.Equal(SslProtocols.Tls13, Bind(Json).ToServerOptions(Root).ClientTls.MinVersion);
        }
    }

    [Theory]
    [InlineData(""" "a=http://a:1, b=http://b:1" """)]
    [InlineData(""" ["a=http://a:1", "b=http://b:1"] """)]
    [InlineData(""" { "a": "http://a:1", "b": ["http://b:1"] } """)]
    [InlineData(""" [{ "Name": "a", "PeerUrls": ["http://a:1"] }, { "Name": "b", "PeerUrls": "http://b:1" }] """)]
    public void A_node_takes_its_peer_URLs_from_the_initial_cluster(string members)
    {
        var options = Bind($$"""{ "Name": "b", "InitialCluster": {{members}}, "ListenClientUrls": [] }""");

        Assert.Equal(
            ["a http://a:1", "b http://b:1"],
            options.InitialCluster.Select(static member => $"{member.Name} {member.PeerUrls.Single()}"));
        Assert.Equal(["http://b:1"], options.ToServerOptions(Root).ListenPeerUrls);
        Assert.Empty(options.ListenClientUrls);
    }

    [Theory]
    [InlineData(""" "data-dir": "x" """, "Unknown setting Quorate:data-dir. Did you mean DataDirectory?")]
    [InlineData(""" "PeerTls": { "Ca": "x" } """, "Unknown setting Quorate:PeerTls:Ca. The settings there are Cert")]
    [InlineData(""" "ElectionTimeout": 500 """, "Quorate:ElectionTimeout must be a duration with a unit")]
    [InlineData(""" "InMemory": "huh", "SnapshotCount": 1.5 """, "not 'huh'.; Quorate:SnapshotCount must be a whole")]
    [InlineData(""" "Compat": 7 """, "Quorate:Compat must be one of none, raftdb, balsa")]
    [InlineData(""" "Name": ["a"] """, "Quorate:Name must be a single value")]
    [InlineData(""" "ClientTls": true """, "Quorate:ClientTls must be a section")]
    [InlineData(""" "ClientTls": { "MaxVersion": "Tls11" } """, "MaxVersion must be TLS1.2 or TLS1.3")]
    [InlineData(""" "PeerTls": { "CertFile": "a" } """, "PeerTls:CertFile and PeerTls:KeyFile must be set together")]
    [InlineData(""" "InitialCluster": "http://a:1" """, "Quorate:InitialCluster must list members as NAME=URL")]
    [InlineData(""" "InitialCluster": "a=http://a:1" """, "does not include this member (default)")]
    [InlineData(""" "ListenPeerUrls": "http://0.0.0.0:1" """, "peers cannot connect to http://0.0.0.0:1")]
    [InlineData(""" "ListenClientUrls": "ftp://a:1" """, "listen client URL 'ftp://a:1'")]
    [InlineData(""" "InitialCluster": "default=http://a:1", "Join": { "Targets": "b:1" } """, "used together")]
    [InlineData(""" "MemoryLimitBytes": "half" """, "Quorate:MemoryLimitBytes must be a number of bytes")]
    [InlineData(""" "MemoryLimitBytes": 512 """, "MemoryLimitBytes must be at least 184MiB")]
    [InlineData(""" "MemoryLimitBytes": "900TiB" """, "MemoryLimitBytes must be at most")]
    [InlineData(""" "max-txn-ops": 5 """, "Did you mean Limits:TxnOperations?")]
    [InlineData(""" "Backup": { "Interval": "1ms" } """, "Backup:Interval must be from 1s")]
    [InlineData(""" "Backup": { "ChangesInterval": "1ms" } """, "Backup:ChangesInterval must be from 1s")]
    [InlineData(""" "Backup": { "ChangesInterval": "1s" } """, "Backup:ChangesInterval needs")]
    [InlineData(""" "Backup": { "KeyFile": "a" } """, "Unknown setting Quorate:Backup:KeyFile")]
    public void Error_names_the_invalid_setting(string json, string expected) =>
        Assert.Contains(expected, Assert.Throws<OptionsValidationException>(() => Bind($"{{{json}}}")).Message);

    [Theory]
    [InlineData(""" "?": 1 """, typeof(EmbeddedNodeOptions))]
    [InlineData(""" "PeerTls": { "?": 1 } """, typeof(TlsOptions))]
    [InlineData(""" "Limits": { "?": 1 } """, typeof(ClientLimits))]
    [InlineData(""" "Backup": { "?": 1 } """, typeof(BackupOptions))]
    [InlineData(""" "Web": { "?": 1 } """, typeof(WebAccess))]
    [InlineData(""" "Auth": { "?": 1 } """, typeof(AuthOptions))]
    [InlineData(""" "Auth": { "Jwt": { "?": 1 } } """, typeof(JwtOptions))]
    public void Every_option_has_a_configuration_key(string json, Type options)
    {
        var keys = Assert.Throws<OptionsValidationException>(() => Bind($"{{{json}}}")).Message.Split(' ', ',', '.');

        Assert.Empty(options.GetProperties().Where(static one => one.CanWrite).Select(one => one.Name).Except(keys));
    }

    private static EmbeddedNodeOptions Bind(string json, Action<EmbeddedNodeOptions>? configure = null)
    {
        using var file = new MemoryStream(Encoding.UTF8.GetBytes($$"""{ "Quorate": {{json}} }"""));
        using var services = new ServiceCollection()
            .AddSingleton<IConfiguration>(new ConfigurationBuilder().AddJsonStream(file).Build())
            .AddQuorateServer(configure ?? (static _ => { }))
            .BuildServiceProvider();
        return services.GetRequiredService<IOptions<EmbeddedNodeOptions>>().Value;
    }
}
