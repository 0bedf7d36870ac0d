using System.Text;
using static Quorate.Mvcc.Tests.StoreDriver;

namespace Quorate.Mvcc.Tests;

/// <summary>Shorthand for the tests of users and roles.</summary>
internal static class AuthStore
{
    /// <summary>
    /// Creates a store with authentication enabled. Its user "alice" has the role "app", which is granted the given
    /// permissions.
    /// </summary>
    public static StoreDriver NewSecuredStore(params KeyPermission[] permissions) =>
        NewSecuredStore(FeatureLevels.Latest, permissions);

    /// <summary>
    /// Creates a store at the given feature level with authentication enabled. Its user "alice" has the role "app",
    /// which is granted the given permissions.
    /// </summary>
    public static StoreDriver NewSecuredStore(uint level, params KeyPermission[] permissions)
    {
        var store = new StoreDriver();
        store.Apply(new FeatureLevelCommand(level));
        store.Administer(
        [
            new AuthCommand.AddUser("root", Bytes("hash-1")), new AuthCommand.GrantRole("root", "root"),
            new AuthCommand.AddUser("alice", Bytes("hash-2")), new AuthCommand.AddRole("app"),
            new AuthCommand.GrantRole("alice", "app"),
            .. permissions.Select(permission => new AuthCommand.GrantPermission("app", permission)),
            new AuthCommand.Enable(),
        ]);
        return store;
    }

    public static KeyPermission Allow(KeyAccess access, string key, string end = "") =>
        new(access, Bytes(key).ToArray(), Bytes(end).ToArray());

    public static AuthTable Auth(this StoreDriver store) => store.State.Board.Current.Tables.Auth;

    /// <summary>Applies commands in one batch as the system principal. All must succeed.</summary>
    public static void Administer(this StoreDriver store, params IEnumerable<Command> commands)
    {
        store.Results.Clear();
        foreach (var command in commands)
        {
            store.Gather(CommittedKind.Command, CommandCodec.ToBytes(command, new CommandHead(AuthTable.System)));
        }

        store.Flush();
        Assert.DoesNotContain(store.Results, result => result.Error != ApplyError.None);
    }

    public static ApplyError As(this StoreDriver store, string? user, Command command) =>
        store.Apply(new CommandHead(user, store.Auth().Revision), command).Error;

    public static ApplyResult Apply(this StoreDriver store, CommandHead head, Command command)
    {
        store.Gather(CommittedKind.Command, CommandCodec.ToBytes(command, head));
        store.Flush();
        return store.Results[^1];
    }

    /// <summary>A login with the user's current password.</summary>
    public static AuthCommand.IssueToken Login(this StoreDriver store, string user, int token) =>
        new(Token(token), user, IssuedAt: token, store.Auth().Users.Find(user)!.PasswordRevision);

    public static TokenHash Token(int number) => new((uint)number % 7, (uint)number);

    public static string Describe(AuthRole role) => string.Join(
        ' ',
        role.Permissions.Select(permission =>
            $"{permission.Access}:{Encoding.Latin1.GetString(permission.Key)}-"
            + Encoding.Latin1.GetString(permission.RangeEnd)));
}
