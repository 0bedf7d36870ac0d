using static Quorate.Mvcc.Tests.AuthStore;
using static Quorate.Mvcc.Tests.StoreDriver;
using static Quorate.Mvcc.Tests.TransactionStore;

namespace Quorate.Mvcc.Tests;

/// <summary>
/// Alice may read the keys that start with "r", write those with "w", and do both with "x". Lease 1 has keys that she
/// may write, and lease 2 also has one that she may not.
/// </summary>
public sealed class CommandPolicyTests : IDisposable
{
    private static readonly Dictionary<string, (Command Allowed, Command Denied)> Pairs = new(StringComparer.Ordinal)
    {
        ["put"] = (Put("w"), Put("r")),
        ["put, previous value"] = (Put("x") with { PrevKv = true }, Put("w") with { PrevKv = true }),
        ["put, lease"] = (Put("w") with { Lease = 1 }, Put("w") with { Lease = 2 }),
        ["delete"] = (Delete("w", "y"), Delete("w", "y\0")),
        ["delete, open end"] = (Delete("w"), Delete("w", "\0")),
        ["delete, previous values"] =
            (Delete("x", "y") with { PrevKv = true }, Delete("w", "y") with { PrevKv = true }),
        ["compare"] = (new TxnCommand([Compare("r")], [], []), new TxnCommand([Compare("w")], [], [])),
        ["compare, range"] =
            (new TxnCommand([Compare("r", "s")], [], []), new TxnCommand([Compare("r", "t")], [], [])),
        ["txn, range"] = (Then(Range("r", "s")), Then(Range("r", "t"))),
        ["txn, branch not taken"] = (Else(new TxnOperation.Put(Put("w"))), Else(new TxnOperation.Put(Put("r")))),
        ["txn, previous values"] = (
            Then(new TxnOperation.DeleteRange(Delete("x") with { PrevKv = true })),
            Then(new TxnOperation.DeleteRange(Delete("w") with { PrevKv = true }))),
        ["txn, second lease"] = (Then(Leased("w", 1), Leased("x", 1)), Then(Leased("w", 1), Leased("x", 2))),
        ["nested compare"] = (Nested(new([Compare("r")], [], [])), Nested(new([Compare("w")], [], []))),
        ["nested lease"] = (Nested(Nested(Else(Leased("w", 1)))), Nested(Nested(Else(Leased("w", 2))))),
        ["commit, reads"] = (Reads(Span("r", "s")), Reads(Span("r", "t"))),
        ["commit, conditions"] =
            (new CommitCommand { Conditions = [Compare("r")] }, new CommitCommand { Conditions = [Compare("w")] }),
        ["commit, removes"] =
            (new CommitCommand { Removes = [Span("w", "y")] }, new CommitCommand { Removes = [Span("w", "z")] }),
        ["commit, puts"] = (new CommitCommand { Puts = [Put("w")] }, new CommitCommand { Puts = [Put("r")] }),
        ["commit, lease"] = (
            new CommitCommand { Puts = [Put("w") with { Lease = 1 }] },
            new CommitCommand { Puts = [Put("w") with { Lease = 2 }] }),
        ["commit, adjust without read"] = (Add("x", 1), Add("w", 1)),
        ["commit, adjust without write"] = (Add("x", 1), Add("r", 1)),
        ["reserve"] = (Claim(8, Span("w1", "y")), Claim(8, Span("w"), Span("r"))),
        ["revoke"] = (new LeaseRevokeCommand(1), new LeaseRevokeCommand(2)),
        ["renew"] = (new LeaseRenewCommand(1), new LeaseRenewCommand(2)),
        ["compact"] = (new LeaseGrantCommand(3, 60), new CompactCommand()),
        ["alarm"] = (Put("w"), new AlarmCommand(new Alarm(1, AlarmKind.NoSpace), IsRaised: true)),
        ["downgrade"] = (Put("w"), new DowngradeCommand(IsEnabled: true)),
        ["auth"] = (Put("w"), new AuthCommand.GrantRole("alice", "root")),
    };

    private readonly StoreDriver _store = NewSecuredStore(
        Allow(KeyAccess.Read, "r", "s"), Allow(KeyAccess.Write, "w", "x"), Allow(KeyAccess.ReadWrite, "x", "y"));

    public CommandPolicyTests() => _store.Administer(
        new LeaseGrantCommand(1, 60), new LeaseGrantCommand(2, 60),
        Put("w1") with { Lease = 1 }, Put("x1") with { Lease = 1 }, Put("w2") with { Lease = 2 },
        Put("x2") with { Lease = 2 }, Put("y") with { Lease = 2 });

    public static TheoryData<string> Names => [.. Pairs.Keys];

    public void Dispose() => _store.Dispose();

    [Theory]
    [MemberData(nameof(Names))]
    public void Permission_check_gives_the_same_result_in_the_service_layer_and_the_state_machine(string name)
    {
        var (allowed, denied) = Pairs[name];
        using var before = _store.State.OpenView();

        Assert.Equal([true, false, true, false, false], new[]
        {
            Allows("alice", allowed), Allows("alice", denied), Allows("root", denied), Allows("bob", allowed),
            Allows(AuthTable.Anonymous, allowed),
        });
        Assert.Equal(ApplyError.PermissionDenied, _store.As("alice", denied));
        Assert.Equal(ApplyError.PermissionDenied, _store.As("bob", allowed));
        Assert.Equal(ApplyError.UserNameEmpty, _store.As(AuthTable.Anonymous, allowed));
        Assert.Equal(before.Revision, _store.State.CurrentRevision);
        Assert.Same(before.Root.Tables, _store.State.Board.Current.Tables);
        Assert.Equal((ApplyError.None, ApplyError.None), (_store.As("alice", allowed), _store.As("root", denied)));

        bool Allows(string user, Command command)
        {
            var permissions = before.Auth.PermissionsOf(user);
            return CommandPolicy.Allows(
                permissions, command, CommandPolicy.NeedsView(permissions, command) ? before : null);
        }
    }

    [Theory]
    [InlineData(UserIds.Level - 1, ApplyError.PermissionDenied)]
    [InlineData(UserIds.Level, ApplyError.None)]
    public void User_cannot_release_keys_claimed_by_another_users_transaction(uint level, ApplyError expected)
    {
        using var store = NewSecuredStore(level, Allow(KeyAccess.Write, "w", "x"));
        store.Administer(Claim(9, Span("other")));
        using var view = store.State.OpenView();
        Command[] commands = [new CommitCommand { TransactionId = 9 }, Claim(9, Span("w")), new ReleaseCommand(9)];

        Assert.All(commands, command => Assert.Equal(
            (expected == ApplyError.None, expected),
            (CommandPolicy.Allows(view.Auth.PermissionsOf("alice"), command, view), store.As("alice", command))));
        Assert.Equal(ApplyError.None, store.As("alice", new ReleaseCommand(8)));
        Assert.Equal(view.Claims.Claims, store.State.Board.Current.Tables.Claims.Claims);
    }

    [Fact]
    public void Command_without_a_user_is_accepted_only_if_nodes_issue_that_kind_of_command_themselves()
    {
        Command[] ofClients =
        [
            Put("w"), Delete("w"), Then(), Add("x", 1), Claim(8), new LeaseGrantCommand(3, 60),
            new DowngradeCommand(IsEnabled: true), new AuthCommand.Disable(),
        ];
        Command[] ofNodes =
        [
            new LeaseRenewCommand(2), new LeaseRevokeCommand(2), new CompactCommand(), new ReleaseCommand(9),
            new AlarmCommand(new Alarm(1, AlarmKind.NoSpace), IsRaised: false),
        ];
        Command[] ofNodesOnly =
        [
            new LeaseRenewBatchCommand([1]), new LeaseCheckpointCommand(1, 0, 0, 0), new ForgetCommand(1),
            new MemberPublishCommand(1, "n1", []), new FeatureLevelCommand(1),
        ];

        Assert.All(ofClients, command => Assert.Equal(ApplyError.UserNameEmpty, _store.As(null, command)));
        Assert.All([.. ofNodes, .. ofNodesOnly], command => Assert.Equal(ApplyError.None, _store.As(null, command)));
        Assert.All(ofNodesOnly, command => Assert.Equal(
            (ApplyError.PermissionDenied, ApplyError.None),
            (_store.As("root", command), _store.As(AuthTable.System, command))));
    }

    [Fact]
    public void Write_in_flight_is_checked_against_the_permissions_at_apply()
    {
        var head = new CommandHead("alice", _store.Auth().Revision);

        _store.Administer(new AuthCommand.RevokePermission("app", Bytes("w"), Bytes("x")));
        Assert.Equal(ApplyError.PermissionDenied, _store.Apply(head, Put("w")).Error);
        Assert.Equal(ApplyError.None, _store.Apply(head, Put("x")).Error);

        _store.Administer(
            new AuthCommand.DeleteUser("alice"), new AuthCommand.AddUser("alice", default),
            new AuthCommand.GrantRole("alice", "root"));
        Assert.Equal(ApplyError.PermissionDenied, _store.Apply(head, Put("x")).Error);
        Assert.Equal(ApplyError.None, _store.As("alice", Put("x")));
    }

    [Fact]
    public void Lease_revoke_needs_permission_on_keys_attached_earlier_in_the_same_batch()
    {
        var revision = _store.Auth().Revision;

        _store.Gather(CommittedKind.Command, CommandCodec.ToBytes(Put("z") with { Lease = 1 }, new("root", revision)));

        Assert.Equal(ApplyError.PermissionDenied, _store.As("alice", new LeaseRevokeCommand(1)));
    }

    [Fact]
    public void Listing_the_keys_of_a_lease_needs_read_permission_on_each()
    {
        _store.Administer(new LeaseGrantCommand(3, 60), Put("r") with { Lease = 3 }, Put("x") with { Lease = 3 });
        using var view = _store.State.OpenView();
        var alice = view.Auth.PermissionsOf("alice");

        Assert.Equal(
            [false, false, true, true],
            Enumerable.Range(1, 4).Select(id => CommandPolicy.CanReadLease(alice, id, view)));
        Assert.False(CommandPolicy.CanReadLease(view.Auth.PermissionsOf("bob"), 4, view));
    }

    [Fact]
    public void Request_deduplication_is_skipped_for_requests_that_fail_the_permission_check()
    {
        var alice = new CommandHead("alice", _store.Auth().Revision, Session: 1, Request: 1);
        var root = alice with { Principal = "root" };

        var results = new[] { alice, root, alice, alice with { Principal = null }, root }
            .Select(head => _store.Apply(head, Delete("y"))).Select(one => (one.Error, one.Deleted, one.IsReplayed));

        Assert.Equal(
            [
                (ApplyError.PermissionDenied, 0, false), (ApplyError.None, 1, false),
                (ApplyError.PermissionDenied, 0, false), (ApplyError.UserNameEmpty, 0, false),
                (ApplyError.None, 1, true),
            ],
            results.ToArray());
    }

    [Fact]
    public void Principal_is_ignored_while_authentication_is_disabled()
    {
        _store.Administer(new AuthCommand.Disable());
        using var twin = new StoreDriver(Load(SnapshotOf(_store.State)));

        Assert.Equal((ApplyError.None, ApplyError.None), (_store.As("bob", Put("r")), twin.As(null, Put("r"))));
        Assert.Equal(twin.State.Hash, _store.State.Hash);
    }

    [Fact]
    public void View_of_uncommitted_entries_omits_a_put_whose_user_may_not_use_its_lease()
    {
        using var before = _store.State.OpenView();
        var head = new CommandHead("alice", before.Auth.Revision);
        var tail = new[] { Put("w") with { Lease = 2 }, (Command)Nested(Then(Leased("x", 2))) }.Select(command =>
        {
            Assert.Equal(ApplyError.PermissionDenied, _store.Apply(head, command).Error);
            var payload = CommandCodec.ToBytes(command, head);
            return new CommittedEntry(_store.State.Applied, CommittedKind.Command, payload, WantsResult: false);
        }).ToArray();

        using var ahead = TailView.TryOpen(before, tail)!;

        Assert.Equal((_store.State.CurrentRevision, _store.State.Hash), (ahead.Revision, ahead.Hash));
    }

    [Fact]
    public void Put_with_auth_enabled_can_be_applied_inline_and_allocates_no_more_than_without_auth()
    {
        var put = CommandCodec.ToBytes(Put("w"), new CommandHead("alice", _store.Auth().Revision));
        using var open = NewStore();

        // Allow 12 extra bytes for each of the 1,000 puts. One extra object per put would take at least 24.
        Assert.InRange(
            AllocatedBy(_store, put) - AllocatedBy(open, CommandCodec.ToBytes(Put("w"))), long.MinValue, 12 * 1000);
        Assert.True(CommandCodec.IsBrief(put));

        static long AllocatedBy(StoreDriver store, byte[] payload) => Enumerable.Range(0, 3).Min(_ =>
        {
            for (var i = 0; i < 1000; i++)
            {
                store.Gather(CommittedKind.Command, payload, wantsResult: false);
            }

            var (revision, start) = (store.State.CurrentRevision.Value, GC.GetAllocatedBytesForCurrentThread());
            store.Flush();
            var bytes = GC.GetAllocatedBytesForCurrentThread() - start;
            Assert.Equal(revision + 1000, store.State.CurrentRevision.Value);
            return bytes;
        });
    }

    private static DeleteRangeCommand Delete(string key, string end = "") => new(Bytes(key), Bytes(end));

    private static TxnCompare Compare(string key, string end = "") =>
        new(Bytes(key), Bytes(end), CompareTarget.Version, CompareRelation.Equal);

    private static TxnOperation.Range Range(string key, string end) => new(new RangeQuery(Bytes(key), Bytes(end)));

    private static TxnOperation.Put Leased(string key, long lease) => new(Put(key) with { Lease = lease });

    private static TxnCommand Then(params TxnOperation[] operations) => new([], operations, []);

    private static TxnCommand Else(TxnOperation operation) => new([], [], [operation]);

    private static TxnCommand Nested(TxnCommand txn) => Then(new TxnOperation.Txn(txn));

    private static CommitCommand Reads(KeySpan span) => new() { Base = Revision.Empty, Reads = [span] };
}
