using static Quorate.Mvcc.Tests.AuthStore;
using static Quorate.Mvcc.Tests.StoreDriver;

namespace Quorate.Mvcc.Tests;

/// <summary>
/// Tests whether a user's permissions cover a key range, against a model that checks each key separately.
/// </summary>
public sealed class UserPermissionsTests
{
    // Ranges start and end at these bounds. The model checks each bound and the key right after it, so any gap between
    // two ranges contains a checked key.
    private static readonly string[] Bounds = ["\0", "a", "a\0", "ab", "b", "b\0", "c", "d", "\u00ff"];
    private static readonly string[] Keys = [.. Bounds.Concat(Bounds.Select(bound => bound + "\0"))];

    [Fact]
    public void Range_is_permitted_exactly_if_each_of_its_keys_is()
    {
        var (random, spanning) = (new Random(1), 0);
        string[] ends = ["", .. Bounds];
        for (var round = 0; round < 60; round++)
        {
            AuthRole[] roles = [.. Enumerable.Range(0, 3).Select(_ => new AuthRole("role", [Draw(), Draw(), Draw()]))];
            var user = UserPermissions.Of(roles);
            foreach (var (key, end) in Bounds.SelectMany(key => ends.Select(end => (Bytes(key), Bytes(end)))))
            {
                var keys = Keys.Select(Bytes).Where(one => KeyRange.Contains(key.Span, end.Span, one.Span))
                    .Append(key).ToArray();
                bool Covered(KeyAccess access) => keys.All(one => Granted(access).Any(span => span.Contains(one.Span)));

                Assert.Equal(
                    (Covered(KeyAccess.Read), Covered(KeyAccess.Write)),
                    (user.CanRead(key.Span, end.Span), user.CanWrite(key.Span, end.Span)));
                var needsSeveral = !Granted(KeyAccess.Read).Any(span => keys.All(one => span.Contains(one.Span)));
                spanning += needsSeveral && Covered(KeyAccess.Read) ? 1 : 0;
            }

            IEnumerable<KeySpan> Granted(KeyAccess access) => roles.SelectMany(role => role.Permissions)
                .Where(permission => permission.Access == access || permission.Access == KeyAccess.ReadWrite)
                .Select(permission => new KeySpan(permission.Key, permission.RangeEnd));
        }

        Assert.InRange(spanning, 20, int.MaxValue);

        KeyPermission Draw() =>
            Allow((KeyAccess)random.Next(4), Bounds[random.Next(Bounds.Length)], ends[random.Next(ends.Length)]);
    }

    [Fact]
    public void Reading_a_range_that_starts_at_the_empty_key_requires_permission_for_all_keys()
    {
        Assert.True(With(Allow(KeyAccess.Read, "\0", "\0")).CanRead([], [0]));
        Assert.False(With(Allow(KeyAccess.Read, "a", "\0")).CanRead([], [0]));
        Assert.False(With(Allow(KeyAccess.Read, "", "\0")).CanRead("a"u8, []));

        static UserPermissions With(KeyPermission permission) => UserPermissions.Of([new("role", [permission])]);
    }

    [Fact]
    public void Each_version_of_the_auth_table_returns_its_own_permissions_despite_caching()
    {
        using var store = NewSecuredStore(Allow(KeyAccess.Read, "a"));
        var first = store.Auth();
        Assert.Same(first.PermissionsOf("alice"), first.PermissionsOf("alice"));

        store.Administer(new AuthCommand.GrantPermission("app", Allow(KeyAccess.Write, "a")));
        var second = store.Auth();
        Assert.Equal([(true, false), (false, true), (true, false)], new[] { first, second, first }.Select(AccessIn));

        store.Administer(new AuthCommand.RevokeRole("alice", "app"));
        Assert.Equal([(false, true), (false, false)], new[] { second, store.Auth() }.Select(AccessIn));

        static (bool, bool) AccessIn(AuthTable table) =>
            (table.PermissionsOf("alice").CanRead("a"u8, []), table.PermissionsOf("alice").CanWrite("a"u8, []));
    }
}
