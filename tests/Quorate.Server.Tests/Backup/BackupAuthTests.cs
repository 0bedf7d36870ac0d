using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Server.Tests.Backup;

/// <summary>Users and roles in backup files. The tests that use real etcd are in Quorate.Compat.Tests.</summary>
public sealed class BackupAuthTests : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Fact]
    public void Backup_keeps_users_roles_and_the_auth_revision_but_no_token()
    {
        using var original = new StateMachine(new StateMachineOptions());
        Command[] commands =
        [
            new FeatureLevelCommand(AuthTable.FeatureLevel), new AuthCommand.AddUser("root", "hash"u8.ToArray()),
            new AuthCommand.AddUser("\U0001F600", default, NoPassword: true),
            new AuthCommand.AddUser("\uFB01", default),
            new AuthCommand.AddRole("app"), new AuthCommand.GrantRole("\uFB01", "app"),
            new AuthCommand.GrantPermission("app", new KeyPermission(KeyAccess.Write, [1], [9])),
            new AuthCommand.GrantPermission("app", new KeyPermission(KeyAccess.Read, [1], [])),
            new AuthCommand.GrantRole("root", "root"), new AuthCommand.Enable(),
            new AuthCommand.IssueToken(new TokenHash(1, 2), "root", IssuedAt: 3, PasswordRevision: 2),
        ];
        original.ApplyBatch(
            [
                .. commands.Select((command, at) => new CommittedEntry(
                    new AppliedId(1, (ulong)at + 1), CommittedKind.Command, CommandCodec.ToBytes(command), false)),
            ],
            new NoResults());
        using var saved = original.OpenView();

        using var restored = Restore(BackupSchema.BucketsOf(saved, isOutline: false, CancellationToken.None));

        using var view = restored.OpenView();
        Assert.Equal(Describe(saved.Auth), Describe(view.Auth));
        Assert.Equal((true, 9UL, 3), (view.Auth.IsEnabled, view.Auth.Revision, view.Auth.Users.Count));
        Assert.Equal((1, 0), (saved.Auth.Tokens.All.Count, view.Auth.Tokens.All.Count));
        Assert.Equal(AuthTable.FeatureLevel, restored.FeatureLevel);

        static IEnumerable<string> Describe(AuthTable auth) =>
        [
            .. auth.Users.Select(user => $"{user.Name} {Convert.ToHexString(user.PasswordHash.Span)} {user.NoPassword} "
                + string.Join(',', user.Roles)),
            .. auth.Roles.SelectMany(role => role.Permissions.Select(permission => $"{role.Name} {permission.Access} "
                + $"{Convert.ToHexString(permission.Key)} {Convert.ToHexString(permission.RangeEnd)}")),
        ];
    }

    [Fact]
    public void Restoring_a_backup_without_users_keeps_its_hash_and_gives_feature_level_2()
    {
        using var empty = new StateMachine(new StateMachineOptions());
        using var view = empty.OpenView();

        using var restored = Restore(BackupSchema.BucketsOf(view, isOutline: false, CancellationToken.None));

        using var file = new RealFileSystem().Open(_path, writable: false);
        Assert.Equal((2U, new BackupFile(file).Hash), (restored.FeatureLevel, restored.Hash));
    }

    [Fact]
    public void Restore_keeps_auth_enabled_even_if_the_backup_has_no_users()
    {
        using var restored = Restore([new("key", []), new("auth", [new("authEnabled"u8.ToArray(), new byte[] { 1 })])]);

        using var view = restored.OpenView();
        Assert.True(view.Auth.IsEnabled);
    }

    [Theory]
    [InlineData("auth", "authEnabled", "02", "authentication state is damaged")]
    [InlineData("auth", "authRevision", "01", "authentication state is damaged")]
    [InlineData("authUsers", "alice", "0a05", "is damaged")]
    [InlineData("authUsers", "\u00ff", "", "name 0xFF is not valid UTF-8")]
    [InlineData("authUsers", "\0system", "", "do not start with a zero byte")]
    [InlineData("authRoles", "app", "ff", "is damaged")]
    public void Restore_fails_on_damaged_auth_data_or_a_reserved_user_name(
        string bucket, string key, string value, string message)
    {
        BoltEntry entry = new(System.Text.Encoding.Latin1.GetBytes(key), Convert.FromHexString(value));

        var error = Xunit.Record.Exception(() => Restore([new("key", []), new(bucket, [entry])]).Dispose());

        Assert.True(error is InvalidDataException or StateFormatException, $"{error}");
        Assert.Contains(message, error.Message, StringComparison.Ordinal);
    }

    private StateMachine Restore(IEnumerable<BoltBucket> buckets)
    {
        File.WriteAllBytes(_path, [.. new BoltWriter(buckets).Write().SelectMany(static pages => pages)]);
        using var file = new RealFileSystem().Open(_path, writable: false);
        return new BackupFile(file).ToState().Load(new StateMachineOptions());
    }

    private sealed class NoResults : IApplySink
    {
        public void Completed(int ordinal, ApplyResult result) => Assert.Fail("No result was requested.");
    }
}
