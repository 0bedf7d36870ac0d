using System.Text.Json;
using Quorate.Cli.Dev;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Security;

/// <summary>
/// Behavior of <c>auth</c>, <c>user</c> and <c>role</c> that the comparison with recorded etcdctl output does not
/// cover.
/// </summary>
public sealed class AuthCommandTests(SecuredNode node) : IClassFixture<SecuredNode>
{
    [Fact]
    public async Task Auth_enable_fails_until_the_root_user_exists()
    {
        var fresh = new RealNode();
        await fresh.InitializeAsync();
        try
        {
            var early = await fresh.RunAsync("auth", "enable");
            await fresh.RunScriptAsync("user add root --no-password\nrole add root");
            var status = await fresh.RunAsync("auth", "status");
            var enabled = await fresh.RunAsync("auth", "enable");

            Assert.Equal(1, early.ExitCode);
            Assert.Contains("root user does not exist; create the user root with `quorate user add`", early.Error);
            Assert.Equal("Authentication Status: false\nAuthRevision: 3\n", status.Out);
            Assert.Equal(new TestRun(0, "Authentication Enabled\n", ""), enabled);
        }
        finally
        {
            await fresh.DisposeAsync();
        }
    }

    [Fact]
    public async Task Status_and_details_are_one_JSON_object_each()
    {
        using var status = JsonDocument.Parse((await node.RunAsync("auth", "status", "--json")).Out);
        using var root = JsonDocument.Parse((await node.RunAsync("user", "get", "root", "--detail", "--json")).Out);

        Assert.True(status.RootElement.GetProperty("enabled").GetBoolean());
        Assert.True(status.RootElement.GetProperty("authRevision").GetUInt64() > 1);
        Assert.Equal("root", root.RootElement.GetProperty("details")[0].GetProperty("role").GetString());
        Assert.Equal(
            "Role root\nKV Read:\n\t[, <open ended>\nKV Write:\n\t[, <open ended>\n",
            (await node.RunAsync("role", "get", "root")).Out);
    }

    [Fact]
    public async Task Dev_command_can_poll_the_Raft_status_of_a_node_with_auth_enabled()
    {
        var plan = new DevPlan("/unused", node.Port);
        var shown = new DevNode(plan.Nodes[0], [], environment: null!, events: null!, feed: null!);

        using var poller = new StatusPoller(plan, [shown]);
        DevStatus? status = null;
        await Wait.UntilAsync(() => (status = shown.Status) is not null);

        Assert.Equal("leader", status!.Role);
        Assert.True(status is { Term: > 0, Commit: > 0, Applied: > 0 }, $"{status}");
    }

    [Fact]
    public async Task A_password_is_asked_twice_and_never_shown()
    {
        var different = await node.TypeAsync("s3cret\nother\n", "user", "add", "typed");
        var same = await node.TypeAsync("s3cret\ns3cret\n", "user", "add", "typed");

        Assert.Equal(2, different.ExitCode);
        Assert.Contains("the passwords are different", different.Error);
        Assert.Equal((0, "User typed created\n"), (same.ExitCode, same.Out));
        Assert.DoesNotContain("s3cret", different.Error + same.Error);
        Assert.True(await node.CanLogInAsync("typed", "s3cret"));
    }

    [Fact]
    public async Task A_password_for_a_user_who_cannot_have_one_is_rejected()
    {
        await node.RunAsync("user", "add", "robot", "--no-password");

        var run = await node.RunAsync("user", "passwd", "robot", "--new-user-password", "s3cret");

        Assert.Equal((1, ""), (run.ExitCode, run.Out));
        Assert.Contains("added with --no-password and cannot have one; add another user", run.Error);
    }

    [Fact]
    public async Task A_piped_password_is_the_whole_first_line()
    {
        var empty = await node.RunWithAsync("\n", "user", "add", "piped", "--interactive=false");
        await node.RunWithAsync("two: words\r\nignored\n", "user", "passwd", "piped");

        Assert.Equal((0, "User piped created\n"), (empty.ExitCode, empty.Out));
        Assert.StartsWith("warning: the password is empty", empty.Error);
        Assert.True(await node.CanLogInAsync("piped", "two: words"));
        Assert.False(await node.CanLogInAsync("piped", "two:"));
    }

    [Theory]
    [InlineData(2, "the input has no password", "user add eve")]
    [InlineData(2, "the user name is empty", "user add :s3cret")]
    [InlineData(2, "too many arguments", "user add eve s3cret")]
    [InlineData(2, "too many arguments", "user passwd root s3cret")]
    [InlineData(2, "unknown option '--new-password'", "user add eve --new-password=s3cret")]
    [InlineData(2, "cannot be combined", "user add eve --no-password --new-user-password s3cret")]
    [InlineData(2, "use read, write or readwrite", "role grant-permission root all k")]
    [InlineData(2, "cannot be combined", "role grant-permission root read k --prefix --from-key")]
    [InlineData(2, "use `quorate user grant-role USER ROLE`", "user grant eve root")]
    [InlineData(1, "etcdserver: user name already exists; `quorate user passwd`", "user add root:s3cret")]
    [InlineData(1, "etcdserver: role name not found; `quorate role list`", "user grant-role root none")]
    [InlineData(1, "etcdserver: invalid auth management; the root user", "user delete root")]
    public async Task An_error_states_its_cause_without_revealing_the_password(
        int exitCode, string message, string line)
    {
        var run = await node.RunAsync(line.Split(' '));

        Assert.Contains(message, run.Error);
        Assert.DoesNotContain("s3cret", run.Error);
        Assert.Equal((exitCode, ""), (run.ExitCode, run.Out));
    }

    [Fact]
    public async Task Names_and_keys_are_escaped_on_a_terminal_and_exact_in_a_pipe()
    {
        const string role = "r\u202e";
        await node.RunAsync("role", "add", role);
        await node.RunAsync("role", "grant-permission", role, "read", "k\e[2J\n");

        Assert.Equal(
            "Role r\\u202e\nKV Read:\n\tk\\x1b[2J\\x0a\nKV Write:\n",
            (await node.TypeAsync("", "role", "get", role)).Out);
        Assert.Equal(
            $"Role {role}\nKV Read:\n\tk\e[2J\n\nKV Write:\n", (await node.RunAsync("role", "get", role)).Out);
    }

    [Theory]
    [InlineData("user delete ro", "root\n")]
    [InlineData("user grant-role ada ro", "root\n")]
    [InlineData("role grant-permission root r", "read\nreadwrite\n")]
    [InlineData("user add ro", "")]
    public async Task Tab_offers_existing_users_and_roles(string typed, string offered) => Assert.Equal(
        offered,
        (await TestRun.OfAsync(["__complete", $"quorate {string.Join(' ', node.Flags)} --timeout 30s {typed}"])).Out);
}
