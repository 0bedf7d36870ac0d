using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.IdentityModel.Tokens;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Server.Tests.Http;

namespace Quorate.Server.Tests.Users;

/// <summary>Tests how credentials are authenticated, using a fake member and a fake clock.</summary>
public sealed class AuthenticatorTests : IDisposable
{
    private const string Secret = "abcdefghijklmnop";
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(300);

    private readonly FakeMember _member = new();
    private readonly FakeTimeProvider _clock = new();
    private readonly PasswordChecker _passwords = new(cost: 4, TimeSpan.FromMinutes(10), TimeProvider.System);
    private readonly JwtTokens _jwt;
    private Authenticator _authenticator;
    private int _catchUps;

    public AuthenticatorTests()
    {
        var keys = new JwtKeys("HS256", new SymmetricSecurityKey(RandomNumberGenerator.GetBytes(32)), CanSign: true);
        _jwt = new JwtTokens(keys, Ttl, _clock);
        _authenticator = new Authenticator(_member, _passwords, new SimpleTokenTracker(Ttl, _clock), jwt: null);
        _member.Status = _member.Status with { Raft = _member.Raft with { Applied = new LogIndex(1) } };
        _member.ReadIndex = () =>
        {
            _catchUps++;
            _member.ApplyLog();
            return new ReadOutcome(Confirmed: true, Refused: null, new LogIndex((ulong)_member.Log.Count));
        };
        _member.Log.Add(new CommittedEntry(
            new(3, 1), CommittedKind.Command, CommandCodec.ToBytes(new FeatureLevelCommand(AuthTable.RenewalLevel)),
            WantsResult: false));
        Commit(new AuthCommand.AddUser("root", default), new AuthCommand.GrantRole("root", "root"));
        _member.ApplyLog();
    }

    private AuthTable Table => ((IHostedMember)_member).Auth;

    public void Dispose() => _member.Dispose();

    [Fact]
    public async Task Simple_token_expires_once_it_has_been_idle_for_longer_than_its_ttl()
    {
        var token = CommitLogin();

        for (var i = 0; i < 3; i++)
        {
            _clock.Advance(TimeSpan.FromSeconds(300));
            Assert.Equal("root", (await CheckAsync(token)).User);
        }

        _clock.Advance(TimeSpan.FromSeconds(301));
        Assert.Equal(AuthFailures.InvalidToken, (await CheckAsync(token)).Error);
        Assert.Equal(AuthFailures.InvalidToken, (await CheckAsync(token)).Error);
    }

    [Fact]
    public async Task Simple_token_that_is_never_used_expires_after_its_ttl()
    {
        var token = CommitLogin();

        _clock.Advance(TimeSpan.FromSeconds(301));

        Assert.Equal(AuthFailures.InvalidToken, (await CheckAsync(token)).Error);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Using_a_token_at_one_member_extends_its_lifetime_at_other_members(bool byStream)
    {
        var (token, other) = (CommitLogin(), new SimpleTokenTracker(Ttl, _clock));
        var caller = await CheckAsync(token);
        Assert.Equal("root", other.Touch(token, Table));
        using (byStream ? other.Hold(caller) : null)
        {
            for (var i = 0; i < 4; i++)
            {
                _clock.Advance(TimeSpan.FromSeconds(200));
                Assert.True(byStream || other.Touch(token, Table) is not null);
                Commit(new AuthCommand.RenewTokens(other.CollectRenewals(() => Table)));
            }
        }

        // The member under test has not yet applied the token renewals that the other member committed.
        _member.Status = _member.Status with { Raft = _member.Raft with { Applied = new LogIndex(5) } };
        _clock.Advance(TimeSpan.FromSeconds(300));
        Assert.Equal("root", (await CheckAsync(token)).User);
        Assert.Empty(other.CollectRenewals(() => Table));
        _clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Null(other.Touch(token, Table));
    }

    [Fact]
    public async Task Known_simple_token_is_checked_synchronously_until_it_is_revoked()
    {
        var token = CommitLogin();
        await CheckAsync(token);
        _catchUps = 0;

        var again = CheckAsync(token);
        Assert.True(again.IsCompletedSuccessfully);
        Assert.Equal(("root", 0), ((await again).User, _catchUps));

        Commit(new AuthCommand.ChangePassword("root", default));
        _member.ApplyLog();
        Assert.Equal(AuthFailures.InvalidToken, (await CheckAsync(token)).Error);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Lagging_member_catches_up_before_it_validates_an_unknown_token(bool knowsThatAuthIsOn)
    {
        if (knowsThatAuthIsOn)
        {
            EnableAuth();
        }

        Assert.Equal("root", (await CheckAsync(CommitLogin())).User);
    }

    [Fact]
    public async Task Unknown_token_gets_a_retryable_error_if_the_member_cannot_catch_up_with_the_leader()
    {
        EnableAuth();
        var (token, catchUp) = (CommitLogin(), _member.ReadIndex);

        _member.ReadIndex = static () => new ReadOutcome(Confirmed: false, Refused: null, LogIndex.Zero);
        Assert.True((await CheckAsync(token)).Error!.Retryable);

        _member.ReadIndex = catchUp;
        Assert.Equal("root", (await CheckAsync(token)).User);
    }

    [Theory]
    [InlineData($"{Secret}.18446744073709551615")]
    [InlineData($"{Secret}.18446744073709551616")]
    [InlineData($"{Secret}.05")]
    [InlineData($"{Secret}.5\0")]
    [InlineData($"{Secret}.4")]
    [InlineData($"{Secret}.")]
    [InlineData("Abcdefghijklmnop.5")]
    [InlineData(Secret)]
    public async Task Altered_simple_token_is_invalid(string token)
    {
        Assert.Equal("root", (await CheckAsync(CommitLogin())).User);
        Assert.Equal("root", (await CheckAsync($"Bearer {Secret}.5")).User);

        Assert.Equal(AuthFailures.InvalidToken, (await CheckAsync(token)).Error);
    }

    [Fact]
    public async Task Token_is_ignored_while_auth_is_off()
    {
        Caller[] callers = [await CheckAsync("anything"), await CheckAsync("anything")];

        Assert.All(callers, static caller => Assert.Equal((null, null), (caller.User, caller.Error)));
        Assert.Equal(1, _catchUps);
    }

    [Theory]
    [InlineData("alice", null, "alice")]
    [InlineData("alice", "wrong", null)]
    [InlineData(AuthTable.System, null, null)]
    [InlineData("", null, null)]
    public async Task User_is_taken_from_the_client_certificate_unless_the_request_has_a_token(
        string name, string? token, string? user)
    {
        EnableAuth();
        var credentials = Credentials.Of(IPAddress.Loopback, new VerifiedCertificate(name, IsPeer: false), token);

        Assert.Equal(user, (await _authenticator.AuthenticateAsync(credentials, CancellationToken.None)).User);
    }

    [Fact]
    public async Task Basic_credentials_are_cached_until_the_password_changes()
    {
        EnableAuth();
        Commit(new AuthCommand.AddUser("alice", await HashAsync("a:b")));
        Assert.Equal("alice", (await CheckAsync(Basic("alice:a:b"))).User);

        var again = CheckAsync(Basic("alice:a:b"));
        Assert.True(again.IsCompletedSuccessfully);
        Assert.Equal(("alice", 1), ((await again).User, _catchUps));

        Commit(new AuthCommand.ChangePassword("alice", await HashAsync("new")));
        Assert.Equal("alice", (await CheckAsync(Basic("alice:new"))).User);
        foreach (var wrong in (string[])[Basic("alice:a:b"), Basic("bob:new"), Basic("root:"), Basic("x"), "Basic !"])
        {
            Assert.Equal(AuthFailures.WrongPassword, (await CheckAsync(wrong)).Error);
        }
    }

    [Fact]
    public async Task Jwt_is_valid_until_it_expires_or_the_auth_revision_changes()
    {
        UseJwts();
        var token = await _jwt.IssueAsync("root", Table.Revision);
        Assert.Equal("root", (await CheckAsync(token)).User);

        _clock.Advance(TimeSpan.FromSeconds(299));
        var again = CheckAsync(token);
        Assert.True(again.IsCompletedSuccessfully);
        Assert.Equal("root", (await again).User);

        Commit(new AuthCommand.AddRole("r"));
        _member.ApplyLog();
        Assert.Equal(AuthFailures.OldRevision, (await CheckAsync(token)).Error);

        _clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(AuthFailures.InvalidToken, (await CheckAsync(token)).Error);
    }

    [Fact]
    public async Task Jwt_with_a_newer_auth_revision_is_accepted_only_after_the_member_catches_up()
    {
        UseJwts();
        var (revision, catchUp) = (Table.Revision + 1, _member.ReadIndex);
        Commit(new AuthCommand.AddRole("r"));
        var token = await _jwt.IssueAsync("root", revision);

        _member.ReadIndex = static () => new ReadOutcome(Confirmed: false, Refused: null, LogIndex.Zero);
        Assert.True((await CheckAsync(token)).Error!.Retryable);
        Assert.True((await CheckAsync(token)).Error!.Retryable);

        _member.ReadIndex = catchUp;
        Assert.Equal(revision, (await CheckAsync(token)).AuthRevision);
    }

    [Fact]
    public async Task Repeated_use_of_a_jwt_with_a_future_auth_revision_makes_the_member_catch_up_only_once()
    {
        UseJwts();
        var token = await _jwt.IssueAsync("root", 1_000_000);

        await CheckAsync(token);
        var caller = await CheckAsync(token);

        Assert.Equal(("root", Table.Revision, 1), (caller.User, caller.AuthRevision, _catchUps));
    }

    [Fact]
    public async Task Jwt_for_the_reserved_system_user_is_rejected()
    {
        UseJwts();

        var caller = await CheckAsync(await _jwt.IssueAsync(AuthTable.System, Table.Revision));

        Assert.Equal(AuthFailures.InvalidToken, caller.Error);
    }

    private static string Basic(string pair) => $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(pair))}";

    private ValueTask<Caller> CheckAsync(string authorization) => _authenticator.AuthenticateAsync(
        Credentials.Of(IPAddress.Loopback, certificate: null, authorization), CancellationToken.None);

    private async Task<byte[]> HashAsync(string password) =>
        (await _passwords.HashAsync(source: null, "", password, CancellationToken.None)).Value;

    private void UseJwts()
    {
        _authenticator = new Authenticator(_member, _passwords, new SimpleTokenTracker(Ttl, _clock), _jwt);
        EnableAuth();
    }

    private void EnableAuth()
    {
        Commit(new AuthCommand.Enable());
        _member.ApplyLog();
    }

    private string CommitLogin()
    {
        var (now, root) = (_clock.GetUtcNow().ToUnixTimeSeconds(), Table.Users.Find("root")!);
        Commit(
            new AuthCommand.Enable(),
            new AuthCommand.IssueToken(SimpleTokenTracker.HashOf(Secret), root.Name, now, root.PasswordRevision));
        return SimpleTokenTracker.Format(Secret, (ulong)_member.Log.Count);
    }

    // Adds commands that the cluster has committed but this member has not applied yet.
    private void Commit(params AuthCommand[] commands)
    {
        foreach (var command in commands)
        {
            var head = new CommandHead { Principal = AuthTable.System };
            var payload = new byte[CommandCodec.EncodedLength(command, head)];
            CommandCodec.Write(command, head, payload);
            _member.Log.Add(new CommittedEntry(
                new(3, (ulong)_member.Log.Count + 1), CommittedKind.Command, payload, WantsResult: false));
        }
    }
}
