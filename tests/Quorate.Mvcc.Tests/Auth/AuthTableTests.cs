using static Quorate.Mvcc.AuthCommand;
using static Quorate.Mvcc.Tests.AuthStore;
using static Quorate.Mvcc.Tests.StoreDriver;

namespace Quorate.Mvcc.Tests;

/// <summary>Auth commands have the same results as in etcd, and the auth table survives snapshots.</summary>
public sealed class AuthTableTests : IDisposable
{
    private readonly StoreDriver _store = NewSecuredStore(Allow(KeyAccess.Read, "a", "c"));

    public void Dispose() => _store.Dispose();

    [Fact]
    public void Enabling_auth_requires_a_root_user_with_the_root_role()
    {
        using var store = TransactionStore.NewStore();
        (Command, ApplyError, ulong, bool)[] steps =
        [
            (new Disable(), ApplyError.None, 1, false),
            (new Enable(), ApplyError.RootUserMissing, 1, false),
            (new AddUser("root", Bytes("hash")), ApplyError.None, 2, false),
            (new Enable(), ApplyError.RootRoleMissing, 2, false),
            (new GrantRole("root", "root"), ApplyError.None, 3, false),
            (new GrantRole("root", "root"), ApplyError.None, 3, false),
            (new Enable(), ApplyError.None, 3, true),
            (new Enable(), ApplyError.None, 3, true),
            (new Disable(), ApplyError.None, 4, false),
            (new DeleteRole("root"), ApplyError.RoleNotFound, 4, false),
            (new RevokeRole("root", "root"), ApplyError.None, 5, false),
            (new DeleteUser("root"), ApplyError.None, 6, false),
        ];

        Assert.Equal(
            steps,
            steps.Select(step =>
                (step.Item1, store.As("root", step.Item1), store.Auth().Revision, store.Auth().IsEnabled)).ToArray());
        Assert.True(store.Auth().IsEmpty);
        Assert.Equal(Revision.Empty, store.State.CurrentRevision);
    }

    [Fact]
    public void Rejected_command_reports_the_first_problem_and_changes_nothing()
    {
        var (before, longest) = (_store.Auth(), new string('é', AuthLimits.NameBytesMax / 2));
        var longHash = new byte[AuthLimits.PasswordHashBytesMax + 1];
        var huge = new KeyPermission(KeyAccess.Read, new byte[AuthLimits.PermissionBytesMax], []);
        (Command Command, ApplyError Error)[] cases =
        [
            (new AddUser("", default), ApplyError.UserNameEmpty),
            (new AddUser("alice", default), ApplyError.UserExists),
            (new AddUser(AuthTable.System, default), ApplyError.InvalidAuthName),
            (new AddUser(AuthTable.Anonymous, default), ApplyError.InvalidAuthName),
            (new AddUser(longest + "x", default), ApplyError.InvalidAuthName),
            (new AddUser(longest, longHash), ApplyError.PasswordHashTooLong),
            (new DeleteUser("root"), ApplyError.InvalidAuthManagement),
            (new DeleteUser(new string('x', 70_000)), ApplyError.UserNotFound),
            (new ChangePassword("", default), ApplyError.UserNotFound),
            (new ChangePassword("alice", longHash), ApplyError.PasswordHashTooLong),
            (new GrantRole("bob", "none"), ApplyError.UserNotFound),
            (new GrantRole("alice", "none"), ApplyError.RoleNotFound),
            (new RevokeRole("root", "root"), ApplyError.InvalidAuthManagement),
            (new RevokeRole("bob", "none"), ApplyError.UserNotFound),
            (new RevokeRole("alice", "none"), ApplyError.RoleNotGranted),
            (new AddRole(""), ApplyError.RoleNameEmpty),
            (new AddRole("app"), ApplyError.RoleExists),
            (new AddRole(longest + "x"), ApplyError.InvalidAuthName),
            (new DeleteRole("root"), ApplyError.InvalidAuthManagement),
            (new DeleteRole("none"), ApplyError.RoleNotFound),
            (new GrantPermission("none", Allow(KeyAccess.Read, "", "\0")), ApplyError.InvalidAuthManagement),
            (new GrantPermission("app", Allow(KeyAccess.Read, "b", "b")), ApplyError.InvalidAuthManagement),
            (new GrantPermission("app", Allow(KeyAccess.Read, "b", "a")), ApplyError.InvalidAuthManagement),
            (new GrantPermission("root", Allow(KeyAccess.Read, "b", "\0")), ApplyError.RoleNotFound),
            (new GrantPermission("app", huge), ApplyError.AuthTableFull),
            (new RevokePermission("none", Bytes("a"), Bytes("c")), ApplyError.RoleNotFound),
            (new RevokePermission("app", Bytes("a")), ApplyError.PermissionNotGranted),
        ];

        Assert.Equal(cases.Select(one => one.Error), cases.Select(one => _store.As("root", one.Command)).ToArray());
        Assert.Same(before, _store.Auth());
    }

    [Fact]
    public void Names_sort_by_their_utf8_bytes()
    {
        string[] sorted = ["Z", "a", "app", "\uFB01", "\U0001F600"];

        _store.Administer(Enumerable.Reverse(sorted).Except(["app"])
            .SelectMany(name => new Command[] { new AddRole(name), new GrantRole("alice", name) }));

        Assert.Equal(sorted, _store.Auth().Roles.Select(role => role.Name));
        Assert.Equal(sorted, _store.Auth().Users.Find("alice")!.Roles.ToArray());
    }

    [Fact]
    public void Revoking_a_key_range_that_was_granted_twice_removes_both_permissions()
    {
        _store.Administer(
            new GrantPermission("app", Allow(KeyAccess.Write, "b")),
            new GrantPermission("app", Allow(KeyAccess.Read, "a", "b")),
            new GrantPermission("app", Allow(KeyAccess.ReadWrite, "a", "c")),
            new GrantPermission("app", Allow(KeyAccess.Write, "a", "b")));
        Assert.Equal("ReadWrite:a-c Read:a-b Write:a-b Write:b-", Describe(_store.Auth().Roles[0]));

        _store.Administer(new RevokePermission("app", Bytes("a"), Bytes("b")));
        Assert.Equal("ReadWrite:a-c Write:b-", Describe(_store.Auth().Roles[0]));
    }

    [Fact]
    public void Deleted_role_is_revoked_from_its_users_even_after_a_snapshot_load()
    {
        _store.Administer(
            new AddRole("app2"), new GrantRole("root", "app"), new GrantRole("alice", "app2"),
            new AddUser("bob", default), new GrantRole("bob", "app"), new DeleteUser("bob"));
        using var loaded = new StoreDriver(Load(SnapshotOf(_store.State)));

        Assert.All([_store, loaded], store =>
        {
            store.Administer(new DeleteRole("app"), new AddRole("app"));
            Assert.Equal(["app2", "root"], store.Auth().Users.SelectMany(user => user.Roles));
        });
    }

    [Fact]
    public void User_created_with_NoPassword_cannot_log_in_even_after_a_password_change()
    {
        _store.Administer(new AddUser("cn", Bytes("hash"), NoPassword: true), new ChangePassword("cn", Bytes("hash")));

        Assert.True(_store.Auth().Users.Find("cn")!.PasswordHash.IsEmpty);
        Assert.Equal(ApplyError.AuthFailed, _store.Apply(_store.Login("cn", 1)).Error);
    }

    [Fact]
    public void Login_by_an_unauthenticated_caller_stores_a_token_and_returns_its_log_index()
    {
        var revision = _store.Auth().Revision;

        var result = _store.Apply(_store.Login("alice", 5));

        var issued = new SimpleToken(Token(5), "alice", IssuedAt: 5, _store.State.Applied.Index);
        Assert.Equal((issued, issued.Index), (_store.Auth().Tokens.Find(Token(5)), result.Index));
        Assert.Equal(ApplyError.None, _store.As(AuthTable.Anonymous, _store.Login("alice", 6)));
        Assert.Equal(ApplyError.AuthFailed, _store.Apply(_store.Login("root", 6)).Error);
        Assert.Equal(revision, _store.Auth().Revision);
    }

    [Theory]
    [InlineData("password", ApplyError.AuthFailed, 1)]
    [InlineData("recreate", ApplyError.AuthFailed, 1)]
    [InlineData("disable", ApplyError.AuthNotEnabled, 0)]
    [InlineData("role", ApplyError.None, 3)]
    public void Credential_change_revokes_tokens_and_pending_logins(string change, ApplyError expected, int tokens)
    {
        _store.Administer(_store.Login("alice", 1), _store.Login("root", 2));
        var inFlight = _store.Login("alice", 3);

        _store.Administer(change switch
        {
            "password" => [new ChangePassword("alice", Bytes("hash-2"))],
            "recreate" => [new DeleteUser("alice"), new AddUser("alice", Bytes("hash-2"))],
            "disable" => [new Disable()],
            _ => (Command[])[new RevokeRole("alice", "app")],
        });

        Assert.Equal((expected, tokens), (_store.Apply(inFlight).Error, _store.Auth().Tokens.All.Count));
        Assert.Equal(change == "role", _store.Auth().Tokens.Find(Token(1)) is not null);
    }

    [Fact]
    public void Oldest_tokens_are_evicted_per_user_and_in_total()
    {
        var (tokens, next) = (SimpleTokens.Empty, 1);
        Add("early", 2);
        Add("busy", AuthLimits.TokensPerUserMax + 1);
        Assert.Equal([1, 2, 4], tokens.All.Take(3).Select(token => token.IssuedAt));

        while (tokens.All.Count < AuthLimits.TokensMax)
        {
            Add($"user{next % 50}", 1);
        }

        Add("late", 1);
        Assert.Equal((AuthLimits.TokensMax, 2), (tokens.All.Count, tokens.All[0].IssuedAt));
        Assert.Equal([false, true, false], Enumerable.Range(1, 3).Select(at => tokens.Find(Token(at)) is not null));

        void Add(string user, int count)
        {
            for (var end = next + count; next < end; next++)
            {
                tokens = tokens.With(new SimpleToken(Token(next), user, next, (ulong)next));
            }
        }
    }

    [Fact]
    public void Root_can_change_its_password_and_log_in_during_corruption_and_space_alarms()
    {
        _store.Administer(
            new AlarmCommand(new Alarm(1, AlarmKind.Corrupt), IsRaised: true),
            new AlarmCommand(new Alarm(1, AlarmKind.NoSpace), IsRaised: true));

        Assert.Equal(ApplyError.None, _store.As("root", new ChangePassword("root", Bytes("new"))));
        Assert.Equal(ApplyError.None, _store.Apply(_store.Login("root", 1)).Error);
    }

    [Fact]
    public void Cluster_below_feature_level_5_rejects_auth_commands_and_has_no_auth_table_in_its_snapshot()
    {
        using var older = new StoreDriver();
        older.Apply(new FeatureLevelCommand(4));

        Assert.All<Command>([new AddRole("app"), _store.Login("root", 1)], command =>
        {
            var bytes = CommandCodec.ToBytes(command);
            Assert.Equal((false, true), (older.State.Allows(bytes), _store.State.Allows(bytes)));
        });
        Assert.Equal(-1, SnapshotOf(older.State).AsSpan().IndexOf("auth"u8));
    }

    [Fact]
    public void State_hashes_differ_if_different_permissions_were_granted()
    {
        using var other = NewSecuredStore(Allow(KeyAccess.Read, "a", "d"));

        Assert.Equal(_store.State.Applied, other.State.Applied);
        Assert.NotEqual(_store.State.Hash, other.State.Hash);
    }

    [Fact]
    public void Truncated_or_padded_command_is_malformed()
    {
        var before = _store.Auth();
        Command[] commands =
        [
            new Enable(), new AddUser("bob", Bytes("hash")), new GrantPermission("app", Allow(KeyAccess.Read, "x")),
            new RevokePermission("app", Bytes("a"), Bytes("c")), _store.Login("root", 1),
        ];
        foreach (var whole in commands.Select(command => CommandCodec.ToBytes(command, new("root", before.Revision))))
        {
            _store.Results.Clear();
            _store.Gather(CommittedKind.Command, (byte[])[.. whole, 0]);
            for (var cut = 0; cut < whole.Length; cut++)
            {
                _store.Gather(CommittedKind.Command, whole.AsMemory(0, cut));
            }

            _store.Flush();
            Assert.All(_store.Results, result => Assert.Equal(ApplyError.Malformed, result.Error));
        }

        Assert.Same(before, _store.Auth());
    }

    [Fact]
    public void Loading_a_truncated_or_duplicate_auth_record_throws_a_format_error()
    {
        _store.Administer(_store.Login("alice", 1));
        var auth = _store.Auth();
        ReplicatedTable table = AuthTable.Empty;
        for (var at = 0; at < auth.Rows; at++)
        {
            var row = new byte[auth.RowLength(at)];
            auth.WriteRow(at, row);
            for (var cut = 1; cut < row.Length; cut++)
            {
                Assert.Throws<StateFormatException>(() => table.WithRow(row.AsSpan(0, cut), StateLimits.Default));
            }

            table = table.WithRow(row, StateLimits.Default);
            Assert.Throws<StateFormatException>(() => table.WithRow(row, StateLimits.Default));
        }

        Assert.Equal(5, table.Rows);
    }

    [Fact]
    public void State_imported_with_auth_enabled_denies_anonymous_writes_immediately()
    {
        var import = new StateImport(Revision.Empty, Revision.NeverCompacted, [], [], Hash: 1);

        using var secured = new StoreDriver(import.WithAuth(_store.Auth()).Load(Tiny));
        using var reloaded = new StoreDriver(Load(SnapshotOf(secured.State)));

        Assert.Equal(ApplyError.UserNameEmpty, secured.Put("a", "1").Error);
        Assert.Equal(ApplyError.UserNameEmpty, reloaded.Put("a", "1").Error);
        Assert.NotEqual(import.Hash, import.WithAuth(_store.Auth()).Hash);
        Assert.Same(import, import.WithAuth(AuthTable.Import(isEnabled: false, revision: 1, [], [])));
    }
}
