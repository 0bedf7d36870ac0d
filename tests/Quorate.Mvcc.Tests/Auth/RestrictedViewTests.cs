using static Quorate.Mvcc.Tests.AuthStore;
using static Quorate.Mvcc.Tests.StoreDriver;

namespace Quorate.Mvcc.Tests;

/// <summary>The view is restricted to the keys that start with "b". The keys "a" and "c" exist too.</summary>
public sealed class RestrictedViewTests : IDisposable
{
    private static readonly string[] Keys = ["a", "b1", "b2", "c"];

    private readonly StoreDriver _store = NewSecuredStore(Allow(KeyAccess.Read, "b", "c"));
    private readonly ReadView _view;

    public RestrictedViewTests()
    {
        _store.Administer(new LeaseGrantCommand(1, 60));
        _store.Administer(Keys.Select(static key => new PutCommand(Bytes(key), Bytes(key), 1)));
        _view = _store.State.OpenView();
        _view.RestrictTo(_view.Auth.PermissionsOf("alice"));
    }

    public void Dispose()
    {
        _view.Dispose();
        _store.Dispose();
    }

    [Theory]
    [InlineData("a", false)]
    [InlineData("b2", true)]
    [InlineData("c", false)]
    public void Key_without_read_permission_is_hidden_from_every_kind_of_lookup(string name, bool exists)
    {
        var key = Bytes(name).ToArray();
        var sorted = new RangeQuery(Bytes("b"), Bytes("c")) { OrderBy = SortTarget.Value, Cursor = key };
        var compare = new TxnCompare(key, default, CompareTarget.Version, CompareRelation.Greater, 0);

        Assert.Equal(exists, _view.TryGet(key, out _));
        Assert.Equal(exists ? ReadError.None : ReadError.UnknownCursor, _view.Range(sorted).Error);
        Assert.Equal(exists, _view.Run(new TxnCommand([compare], [], [])).Txn!.Succeeded);
        Assert.Equal(exists, _view.History.Latest(key) is not null);
        Assert.Equal(exists, _view.FindLeased([1]).Any(leased => leased.SequenceEqual(key)));
    }

    [Theory]
    [InlineData("a", "c")]
    [InlineData("b", "c\0")]
    [InlineData("b", "\0")]
    [InlineData("x", "y")]
    public void Counting_a_range_beyond_the_permitted_keys_throws(string key, string end) =>
        Assert.Throws<OutOfScopeException>(() => _view.Range(new(Bytes(key), Bytes(end)) { CountOnly = true }));

    [Fact]
    public void Restricted_view_cannot_read_the_whole_store_even_if_later_given_root_permissions()
    {
        _view.RestrictTo(UserPermissions.Root);

        Assert.Throws<OutOfScopeException>(() => _view.BeginHash(0, out _));
        Assert.Throws<OutOfScopeException>(() => _view.ReadVersions().ToList());
    }

    [Fact]
    public void Hidden_key_stays_hidden_when_an_uncommitted_txn_of_the_root_user_compares_it()
    {
        var head = new CommandHead("root", _view.Auth.Revision);
        var txn = new TxnCommand(
            [new TxnCompare(Bytes("a"), default, CompareTarget.Version, CompareRelation.Greater, 0)],
            [new TxnOperation.Put(new PutCommand(Bytes("b3"), default))], []);
        var next = _view.Applied with { Index = _view.Applied.Index + 1 };
        CommittedEntry entry = new(next, CommittedKind.Command, CommandCodec.ToBytes(txn, head), WantsResult: false);

        using var ahead = TailView.TryOpen(_view, [entry])!;

        Assert.Single(ahead.Read(new RangeQuery(Bytes("b3"))).Kvs);
        Assert.Empty(ahead.Read(new RangeQuery(Bytes("a"))).Kvs);
    }
}
