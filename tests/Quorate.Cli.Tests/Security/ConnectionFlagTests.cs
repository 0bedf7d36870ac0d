using System.Text;
using Quorate.Cli.Parsing;
using Quorate.Cli.Tests.Fakes;
using Quorate.Cli.Text;
using Quorate.Client;
using Quorate.Server;

namespace Quorate.Cli.Tests.Security;

/// <summary>The TLS and credential flags, used by someone who may only access the keys under <c>app/</c>.</summary>
public sealed class ConnectionFlagTests(ConnectionFlagTests.TlsNode node) : IClassFixture<ConnectionFlagTests.TlsNode>
{
    private const string Login = "ada:s3:cret";

    [Theory]
    [InlineData("put app/k v")]
    [InlineData("put app/ttl v --ttl 1h")]
    [InlineData("get app/missing")]
    [InlineData("get app/ --prefix -w fields")]
    [InlineData("del app/gone")]
    [InlineData("lease grant 3600")]
    [InlineData("lock app/lock --ttl 3600 true")]
    [InlineData("status")]
    [InlineData("raft-status")]
    [InlineData("member list -w json")]
    [InlineData("leader")]
    [InlineData("alarm list")]
    [InlineData("endpoint health")]
    [InlineData("endpoint status")]
    public async Task Non_admin_commands_succeed_for_a_user_without_the_root_role(string line)
    {
        var run = await RunAsync($"--user {Login} {line}");

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
    }

    [Theory]
    [InlineData("--user ada --password s3:cret", "", "")]
    [InlineData("--user ada", "s3:cret\r\n", "")]
    [InlineData("", "", $"ETCDCTL_USER={Login}")]
    [InlineData("--user ada", "", "QUORATE_PASSWORD=s3:cret ETCDCTL_PASSWORD=wrong")]
    [InlineData($"--user={Login}", "", "ETCDCTL_PASSWORD=wrong ETCDCTL_AUTH_JWT_TOKEN=old")]
    public async Task The_password_comes_from_a_flag_a_variable_or_the_input(string flags, string input, string set)
    {
        var run = await RunAsync($"put app/k v {flags}", input, set.Split(' '));

        Assert.Equal(new TestRun(0, "OK\n", ""), run);
    }

    [Fact]
    public async Task A_command_prompts_for_a_missing_password_but_tab_completion_does_not()
    {
        var typed = await TestRun.OfAsync(
            ["put", "app/typed", "v", "--user", "ada", .. node.Flags], interactive: true, keys: new("s3:cret\n"));
        var line = $"quorate get {string.Join(' ', node.Flags.Select(ShellLine.Quoted))} --timeout 30s --user";
        var prompted = await TestRun.OfAsync(["__complete", $"{line} ada app/ty"], interactive: true);
        var completed = await TestRun.OfAsync(["__complete", $"{line} {Login} app/ty"]);

        Assert.Equal(new TestRun(0, "OK\n", "Password: \n"), typed);
        Assert.Equal(new TestRun(0, "", ""), prompted);
        Assert.Equal(new TestRun(0, "app/typed\n", ""), completed);
    }

    [Fact]
    public async Task The_user_flag_authenticates_both_shell_commands_and_CLI_commands_run_in_the_shell()
    {
        var run = await RunAsync($"shell --user {Login}", "begin\nput app/s 1\ncommit\nget app/s\nmember list\n");

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
    }

    [Theory]
    [InlineData("get app/k", 1, "log in with --user")]
    [InlineData("status --wait 1h", 1, "log in with --user")]
    [InlineData("get app/k --user ada:s3cret", 1, "check --user and the password")]
    [InlineData("status --user ada:s3cret", 1, "check --user and the password")]
    [InlineData("get app/k --auth-jwt-token s3cret", 1, "get a new token")]
    [InlineData($"get other --user {Login}", 1, "quorate user get")]
    [InlineData($"compact 1 --user {Login}", 1, "requires the root role; use --user")]
    [InlineData($"make-mirror {{endpoint}} --user {Login}", 1, "destination: cannot connect")]
    [InlineData($"make-mirror {{endpoint}} --user {Login} --dest-insecure-skip-tls-verify", 1, "with --dest-user")]
    [InlineData("get app/k --user ada", 2, "no password was given")]
    [InlineData("get app/k --user= --password --s3cret", 2, "--password requires --user")]
    [InlineData("get app/k --user ada:s3cret --auth-jwt-token s3cret", 2, "cannot be combined")]
    [InlineData("get app/k --pasword s3cret", 2, "did you mean '--password'")]
    [InlineData("get app/k --key k.pem", 2, "--key requires --cert")]
    [InlineData("get app/k --cert=", 2, "--cert is empty")]
    [InlineData("--name n1 --password s3cret", 2, "--password=...")]
    public async Task Errors_suggest_a_fix_and_never_print_a_secret(string line, int exitCode, string expected)
    {
        var run = await RunAsync(line.Replace("{endpoint}", node.Secure));

        Assert.Contains(expected, run.Error);
        Assert.Equal(exitCode, run.ExitCode);
        Assert.DoesNotContain("s3", run.Out + run.Error.Replace(node.Certificates.Directory, ""));
    }

    [Theory]
    [InlineData("--insecure-skip-tls-verify", "OK")]
    [InlineData("--insecure-transport=false", "unknown authority (\"CN=Test CA\"); pass the cluster's CA")]
    [InlineData("--insecure-transport", "expects TLS")]
    public async Task An_endpoint_without_a_scheme_uses_TLS_if_a_flag_asks_for_it(string flag, string expected)
    {
        var run = await TestRun.OfAsync(["put", "app/k", "v", "--user", Login, flag, .. node.Flags[2..]]);

        Assert.Contains(expected, run.Out + run.Error);
    }

    [Fact]
    public async Task Credentials_are_not_sent_to_a_plaintext_url_from_the_member_list()
    {
        var run = await RunAsync($"endpoint status --cluster --user {Login}");

        Assert.StartsWith($"https://{node.Secure}, ", run.Out);
        Assert.Contains("because it does not use TLS", run.Error);
    }

    [Fact]
    public void A_child_process_inherits_no_secret()
    {
        var environment = new Dictionary<string, string?>
        {
            ["ETCDCTL_USER"] = Login,
            ["QUORATE_PASSWORD"] = "s3cret",
            ["ETCDCTL_AUTH_JWT_TOKEN"] = "s3cret",
            ["ETCDCTL_CACERT"] = "ca.crt",
        };

        ClientVariables.RemoveSecrets(environment);

        Assert.Equal(["ada", "ca.crt"], environment.Values.Order(StringComparer.Ordinal));
    }

    private Task<TestRun> RunAsync(string line, string input = "", params string[] environment) => TestRun.OfAsync(
        [.. line.Split(' ', StringSplitOptions.RemoveEmptyEntries), .. node.Flags],
        input: Encoding.UTF8.GetBytes(input), environment: environment);

    /// <summary>A node with authentication that advertises a TLS and a plaintext URL.</summary>
    public sealed class TlsNode : ClusterFixture
    {
        public string Secure { get; } = Ports.TakeAddress();

        public string[] Flags => ["--cacert", Certificates.CaFile, "--endpoints", Secure];

        internal TestCertificates Certificates { get; } = new();

        public override async Task InitializeAsync()
        {
            await base.InitializeAsync();
            foreach (var name in new[] { "root", "ada" })
            {
                await Client.Auth.AddUserAsync(name, "s3:cret");
                await Client.Auth.AddRoleAsync(name);
                await Client.Auth.GrantRoleAsync(name, name);
            }

            await Client.Auth.GrantPermissionAsync("ada", KeyRange.Prefix("app/"), KeyAccess.ReadWrite);
            await Wait.UntilAsync(async () => (await Client.Cluster.GetMembersAsync()).Members[0].ClientUrls.Count > 0);
            await Client.Auth.EnableAsync();
        }

        public override async Task DisposeAsync()
        {
            await base.DisposeAsync();
            Certificates.Dispose();
        }

        protected override void Configure(EmbeddedNodeOptions node)
        {
            var own = Certificates.Node();
            node.ListenClientUrls = node.AdvertiseClientUrls = [$"https://{Secure}", .. node.ListenClientUrls];
            node.ClientTls = new() { CertFile = own.CertFile, KeyFile = own.KeyFile };
            node.Auth = new() { BcryptCost = 4 };
        }
    }
}
