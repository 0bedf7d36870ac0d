using System.Text;
using Grpc.Core;
using Quorate.Protocol;
using Quorate.Server.Tests.Grpc;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Users;

/// <summary>The parts of the Auth service that cannot be compared with etcd 3.4.</summary>
public sealed class AuthServiceTests(GrpcNode node) : IClassFixture<GrpcNode>, IAsyncLifetime
{
    private const string RootPassword = "the password of root";

    // Made by etcd 3.4.23 for the password "p\u00e4ss".
    private const string HashOfEtcd = "$2a$04$CPLZxKwJ.89SI9TzGIXVz.E5zugu/L0bml5Chp8nFa/ep05iANnae";

    private readonly Auth.AuthClient _auth = new(node.Channel);
    private Metadata _root = [];

    // Logs in as root before each test. The first test to run also enables authentication. These calls are not retried,
    // so they also check that a new cluster accepts auth calls immediately.
    public async Task InitializeAsync()
    {
        if (!(await _auth.AuthStatusAsync(new())).Enabled)
        {
            await _auth.UserAddAsync(new() { Name = "root", Password = RootPassword });
            await _auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
            await _auth.AuthEnableAsync(new());
        }

        _root = new() { { "token", (await LogIn("root", RootPassword)).Token } };
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task Auth_revision_increases_when_a_role_is_added_but_not_on_login()
    {
        var before = await _auth.AuthStatusAsync(new());

        await _auth.RoleAddAsync(new() { Name = "counted" }, _root);
        await LogIn("root", RootPassword);

        var after = await _auth.AuthStatusAsync(new());
        Assert.Equal((true, before.AuthRevision + 1), (after.Enabled, after.AuthRevision));
    }

    [Fact]
    public async Task Password_hash_is_accepted_in_place_of_a_password()
    {
        await _auth.UserAddAsync(new() { Name = "hashed", HashedPassword = Encode(HashOfEtcd) }, _root);
        await _auth.UserAddAsync(new() { Name = "changed", Password = "old" }, _root);
        await _auth.UserChangePasswordAsync(new() { Name = "changed", HashedPassword = Encode(HashOfEtcd) }, _root);

        foreach (var user in (string[])["hashed", "changed"])
        {
            Assert.Matches(@"^[A-Za-z]{16}\.\d+$", (await LogIn(user, "p\u00e4ss")).Token);
            Assert.Equal(StatusCode.InvalidArgument, (await RefusalOfAsync(LogIn(user, ""))).Code);
        }
    }

    [Fact]
    public async Task Invalid_hashed_password_changes_nothing()
    {
        foreach (var hash in (string[])[HashOfEtcd, Encode("plain"), Encode(HashOfEtcd.Replace("$04$", "$31$"))])
        {
            var (code, text) = await RefusalOfAsync(
                _auth.UserChangePasswordAsync(new() { Name = "root", HashedPassword = hash }, _root));

            Assert.Equal(StatusCode.InvalidArgument, code);
            Assert.Contains("hashedPassword", text, StringComparison.Ordinal);
        }

        await LogIn("root", RootPassword);
    }

    [Fact]
    public async Task Grant_without_a_permission_is_rejected() => Assert.Equal(
        (StatusCode.InvalidArgument, "etcdserver: permission not given"),
        await RefusalOfAsync(_auth.RoleGrantPermissionAsync(new() { Name = "root" }, _root)));

    [Fact]
    public async Task Token_works_in_process_and_through_the_gateway()
    {
        var login = await node.Node.PostAsync(
            "/v3/auth/authenticate", $$"""{"name":"root","password":"{{RootPassword}}"}""");
        var headers = new Metadata { { "authorization", $"Bearer {login.Json.GetProperty("token").GetString()}" } };
        var inProcess = new Auth.AuthClient(node.Node.Server.CallInvoker);

        var user = await inProcess.UserGetAsync(new() { Name = "root" }, headers);

        Assert.Equal(["root"], user.Roles);
    }

    [Fact]
    public async Task Log_contains_neither_passwords_nor_tokens()
    {
        var wal = Path.Combine(node.Node.MemberOptions.DataDirectory, "wal");
        var (first, bytes) = (Directory.GetFiles(wal).Min(StringComparer.Ordinal)!, new byte[4 << 20]);
        await using var file = new FileStream(first, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);

        var length = await file.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false);

        var log = Encoding.Latin1.GetString(bytes, 0, length);
        Assert.Contains("$2a$04$", log, StringComparison.Ordinal);
        Assert.DoesNotContain(RootPassword, log, StringComparison.Ordinal);
        Assert.DoesNotContain(_root[0].Value[..16], log, StringComparison.Ordinal);
    }

    private static string Encode(string hash) => Convert.ToBase64String(Encoding.ASCII.GetBytes(hash));

    private AsyncUnaryCall<AuthenticateResponse> LogIn(string name, string password) =>
        _auth.AuthenticateAsync(new() { Name = name, Password = password });
}
