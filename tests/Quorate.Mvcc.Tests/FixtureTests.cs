using System.Runtime.CompilerServices;
using static Quorate.Mvcc.Tests.StoreDriver;

namespace Quorate.Mvcc.Tests;

/// <summary>Recorded encodings of every command and of snapshots, which later builds must still read.</summary>
public sealed class FixtureTests
{
    public static TheoryData<string> Commands => [.. Examples.Keys.Order(StringComparer.Ordinal)];

    private static Dictionary<string, Command> Examples => new(StringComparer.Ordinal)
    {
        ["put"] = new PutCommand(Bytes("color"), Bytes("green"), Lease: 0, PrevKv: true),
        ["delete-range"] = new DeleteRangeCommand(Bytes("a"), Bytes("b"), PrevKv: true),
        ["compact"] = new CompactCommand(42),
        ["member-publish"] = new MemberPublishCommand(9, "n1", ["http://127.0.0.1:2379"]),
        ["alarm"] = new AlarmCommand(new Alarm(9, AlarmKind.NoSpace), IsRaised: true),
        ["lease-grant"] = new LeaseGrantCommand(7, 60),
        ["lease-renew"] = new LeaseRenewCommand(7),
        ["lease-revoke"] = new LeaseRevokeCommand(7, RenewedAt: 42),
        ["lease-renew-batch"] = new LeaseRenewBatchCommand([7, -8], IsAfterOutage: true),
        ["lease-checkpoint"] = new LeaseCheckpointCommand(Term: 2, ClockMs: 1500, Covers: 42, WallMs: 1L << 40),
        ["feature-level"] = new FeatureLevelCommand(1),
        ["commit"] = new CommitCommand
        {
            Base = new Revision(42),
            TransactionId = 9,
            Label = "move",
            Reads = [new(Bytes("a"), Bytes("b"))],
            Conditions = [new(Bytes("c"), default, CompareTarget.Version, CompareRelation.Greater, Number: 3)],
            Removes = [new(Bytes("r"))],
            Puts = [new(Bytes("k"), Bytes("v"), 7)],
            Adjusts = [new(Bytes("n"), -1)],
        },
        ["claim"] = new ClaimCommand(9, Revision.None, 2000, "move", [new(Bytes("a"), Bytes("b"))]),
        ["release"] = new ReleaseCommand(9, GrantedAt: 42),
        ["correct-clock"] = new CorrectClockCommand(LastStampMs: 1L << 42, NowMs: 1L << 41),
        ["purge"] = new PurgeCommand(Bytes("a"), Bytes("b")),
        ["compact-prefix"] = new CompactPrefixCommand(Bytes("a/"), Revision: 7),
        ["expire-history"] = new ExpireHistoryCommand(UnixMs: 1L << 41),
        ["forget"] = new ForgetCommand(42),
        ["policy-prefix"] = PolicyCommand.ForPrefix(Bytes("/app/"), keepHistorySeconds: 60, maxKeys: 9),
        ["policy-user"] = PolicyCommand.ForUser("bob", maxRequestsPerSecond: 100, maxWatchers: 0),
        ["auth-enable"] = new AuthCommand.Enable(),
        ["auth-disable"] = new AuthCommand.Disable(),
        ["auth-add-user"] = new AuthCommand.AddUser("bob", Bytes("hash"), NoPassword: true),
        ["auth-delete-user"] = new AuthCommand.DeleteUser("bob"),
        ["auth-change-password"] = new AuthCommand.ChangePassword("bob", Bytes("hash")),
        ["auth-grant-role"] = new AuthCommand.GrantRole("bob", "app"),
        ["auth-revoke-role"] = new AuthCommand.RevokeRole("bob", "app"),
        ["auth-add-role"] = new AuthCommand.AddRole("app"),
        ["auth-delete-role"] = new AuthCommand.DeleteRole("app"),
        ["auth-grant-permission"] = new AuthCommand.GrantPermission("app", AuthStore.Allow(KeyAccess.Write, "a", "b")),
        ["auth-revoke-permission"] = new AuthCommand.RevokePermission("app", Bytes("a"), Bytes("b")),
        ["renew-tokens"] = new AuthCommand.RenewTokens([new(new TokenHash(1, 2), UsedAt: 900)]),
        ["issue-token"] = new AuthCommand.IssueToken(new TokenHash(1, 2), "bob", 900, PasswordRevision: 4),
        ["txn"] = new TxnCommand(
            [new TxnCompare(Bytes("k"), default, CompareTarget.Version, CompareRelation.Greater, Number: 3)],
            [new TxnOperation.Put(new PutCommand(Bytes("k"), Bytes("v")))],
            [new TxnOperation.Range(new RangeQuery(Bytes("k")))]),
    };

    [Theory]
    [MemberData(nameof(Commands))]
    public void Command_encoding_matches_the_fixture(string name)
    {
        var bytes = CommandCodec.ToBytes(Examples[name]);

        HexFile.Demand($"command-{name}", $"{name}, asked for by nobody in particular", bytes, Sources());
        Assert.True(CommandCodec.TryRead(HexFile.Read($"command-{name}"), out var read, out _));
        Assert.Equal(bytes, CommandCodec.ToBytes(read));
    }

    [Fact]
    public void Header_with_all_fields_matches_the_fixture()
    {
        var head = new CommandHead("root", AuthRevision: 3, Session: 9, Request: 4);
        var command = Examples["compact"];
        var bytes = new byte[CommandCodec.EncodedLength(command, head)];
        CommandCodec.Write(command, head, bytes);

        HexFile.Demand("command-head", "compact, asked for by root in request 4 of session 9", bytes, Sources());
        Assert.Equal(head, CommandCodec.HeadOf(HexFile.Read("command-head")));
    }

    [Fact]
    public void Snapshot_matches_the_fixture()
    {
        using var store = new StoreDriver();
        store.Put("color", "green");
        store.Delete("color");
        store.Put("shape", "round");
        store.Apply(Examples["member-publish"]);

        HexFile.Demand("state", "two keys, one deleted, one member", SnapshotOf(store.State), Sources());
        using var loaded = Load(HexFile.Read("state"));
        Assert.Equal(store.State.Hash, loaded.Hash);
    }

    [Fact]
    public void Snapshot_with_lease_checkpoints_matches_the_fixture()
    {
        using var store = new StoreDriver();
        store.Apply(new FeatureLevelCommand(4));
        store.Apply(Examples["lease-grant"]);
        var (term, granted) = (store.State.Applied.Term, store.State.Applied.Index);
        store.Apply(new LeaseCheckpointCommand(term, ClockMs: 1000, granted, WallMs: 1L << 40));
        store.Apply(new LeaseCheckpointCommand(term, ClockMs: 1500, Covers: 0, WallMs: 1L << 40));

        HexFile.Demand("state-level-4", "one lease that is 500 ms old", SnapshotOf(store.State), Sources());
        using var loaded = Load(HexFile.Read("state-level-4"));
        var tables = loaded.Board.Current.Tables;
        Assert.Equal(store.State.Hash, loaded.Hash);
        Assert.Equal(500, tables.LeaseCheckpoints.AgeMs(tables.Leases.Leases.Single()));
    }

    [Fact]
    public void Snapshot_with_users_matches_the_fixture()
    {
        using var store = new StoreDriver();
        store.Apply(new FeatureLevelCommand(5));
        store.Administer(
            new AuthCommand.AddUser("root", Bytes("old")), Examples["auth-add-user"], Examples["auth-add-role"],
            Examples["auth-grant-permission"], Examples["auth-grant-role"], new AuthCommand.GrantRole("root", "root"),
            new AuthCommand.ChangePassword("root", Bytes("hash")), Examples["auth-enable"]);
        store.Apply(store.Login("root", 9));

        HexFile.Demand("state-level-5", "two users, one role, one token", SnapshotOf(store.State), Sources());
        using var loaded = new StoreDriver(Load(HexFile.Read("state-level-5"), pieceBytes: 7));
        Assert.Equal(SnapshotOf(store.State), SnapshotOf(loaded.State, bytesMax: 1));
        Assert.True(loaded.Auth().PermissionsOf("bob").CanWrite("a"u8, "b"u8));
        Assert.Equal("root", loaded.Auth().Tokens.Find(AuthStore.Token(9))?.User);
    }

    [Fact]
    public void Write_id_encoding_matches_the_fixture_after_an_upgrade_from_feature_level_4()
    {
        using var store = new StoreDriver(Load(HexFile.Read("state-level-4")));
        var (head, delete) = (WriteSlotsTests.Id(slot: 9, sequence: 4), new DeleteRangeCommand(Bytes("k")));
        var command = CommandCodec.ToBytes(delete, head);
        store.Put("k", "v");
        store.Apply(new FeatureLevelCommand(6));
        Assert.False(store.State.Allows(command));
        store.Apply(new FeatureLevelCommand(7));
        Assert.True(store.State.Allows(command));
        store.Apply(head, delete);

        HexFile.Demand("command-write-id", "a delete as write 4 of slot 9", command, Sources());
        HexFile.Demand("state-level-7", "one lease, one write slot", SnapshotOf(store.State), Sources());
        using var loaded = new StoreDriver(Load(HexFile.Read("state-level-7")));
        Assert.Equal(head, CommandCodec.HeadOf(HexFile.Read("command-write-id")));
        Assert.Equal(1, loaded.Apply(head, delete).Deleted);
    }

    [Fact]
    public void Revision_times_and_authors_match_the_fixture_after_an_upgrade_from_feature_level_1()
    {
        const long Now = 1L << 41, Ahead = 1L << 42;
        using var store = new StoreDriver(Load(HexFile.Read("state")));
        var command = CommandCodec.ToBytes(Examples["put"], new("bob", 3), new Stamp(Ahead, AuthorKind.User, "bob"u8));
        Assert.False(store.State.Allows(command));
        store.Apply(new FeatureLevelCommand(8));
        Assert.True(store.State.Allows(command));
        store.Gather(CommittedKind.Command, command);
        store.Apply(Examples["correct-clock"]);

        HexFile.Demand("command-stamp", "a put by bob, with a stamp", command, Sources());
        HexFile.Demand("state-level-8", "one stamp, one gap, one cap", SnapshotOf(store.State), Sources());
        using var loaded = Load(HexFile.Read("state-level-8"));
        Assert.Equal([0, 0, 0, Now], StampTests.StampsOf(loaded).Select(static one => one.Stamp.UnixMs));
    }

    [Fact]
    public void Data_of_the_next_feature_level_is_rejected_with_a_specific_error()
    {
        using var next = new StoreDriver(NextLevelTable.Options());
        next.Apply(new FeatureLevelCommand(NextLevelTable.NextLevel));
        next.Gather(CommittedKind.Command, NextLevelTable.Add(5));
        next.Flush();
        HexFile.Demand("next-level-state", "a state at feature level 10", SnapshotOf(next.State), Sources());
        HexFile.Demand("next-level-command", "a command of kind 200", NextLevelTable.Add(5), Sources());

        using var store = new StoreDriver();
        store.Gather(CommittedKind.Command, HexFile.Read("next-level-command"));

        Assert.Contains("kind 200", Assert.Throws<UnknownCommandException>(store.Flush).Message);
        Assert.Contains(
            "feature level 10",
            Assert.Throws<StateFormatException>(() => Load(HexFile.Read("next-level-state"))).Message);
    }

    private static string Sources([CallerFilePath] string here = "") => Path.GetDirectoryName(here)!;
}
