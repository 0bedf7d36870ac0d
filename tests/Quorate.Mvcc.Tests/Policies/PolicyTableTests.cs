using System.Runtime.CompilerServices;
using static Quorate.Mvcc.Tests.StoreDriver;
using static Quorate.Mvcc.Tests.TransactionStore;

namespace Quorate.Mvcc.Tests;

/// <summary>Tests how policies, such as a limit on the keys under a prefix, are set and stored.</summary>
public sealed class PolicyTableTests : IDisposable
{
    private static readonly PolicyCommand OneKey = PolicyCommand.ForPrefix(Bytes("/a/"), maxKeys: 1);

    private readonly StoreDriver _store = NewStore();

    public void Dispose() => _store.Dispose();

    [Fact]
    public void Policy_update_keeps_omitted_limits_and_removes_the_policy_once_all_limits_are_cleared()
    {
        _store.Apply(PolicyCommand.ForUser("bob", maxRequestsPerSecond: 5, maxLeases: 7));
        _store.Apply(PolicyCommand.ForUser("bob", maxWatchers: 6, maxLeases: 0));

        Assert.Equal(new UserPolicy("bob", 5, 6), _store.State.Policies.FindUser("bob"));
        Assert.Equal(1, _store.Apply(PolicyCommand.ForUser("bob", 0, 0)).Deleted);
        Assert.Equal(0, _store.Apply(PolicyCommand.ForUser("bob", 0, 0)).Deleted);
        Assert.Null(_store.State.Policies.FindUser("bob"));
    }

    [Fact]
    public void Setting_a_policy_requires_the_root_user_and_works_during_a_space_alarm()
    {
        using var store = AuthStore.NewSecuredStore(AuthStore.Allow(KeyAccess.Write, "\0", "\0"));
        store.Administer(new AlarmCommand(new Alarm(1, AlarmKind.NoSpace), IsRaised: true));

        Assert.Equal(ApplyError.PermissionDenied, store.As("alice", OneKey));
        Assert.Equal(ApplyError.UserNameEmpty, store.As(null, OneKey));
        Assert.Equal(ApplyError.None, store.As("root", OneKey));
    }

    [Fact]
    public void Invalid_policies_have_no_effect()
    {
        PolicyCommand[] invalid =
        [
            OneKey with { Name = new byte[PolicyTable.NameBytesMax + 1] }, OneKey with { MaxBytes = -2 },
            OneKey with { KeepHistorySeconds = long.MaxValue },
            OneKey with { IsForUser = true, Name = Bytes("\u00ff") },
            PolicyCommand.ForUser("", 1), PolicyCommand.ForUser(AuthTable.System, 1),
        ];

        Assert.All(invalid, command => Assert.Equal(ApplyError.Malformed, _store.Apply(command).Error));
        Assert.Same(PolicyTable.Empty, _store.State.Policies);
    }

    [Theory]
    [InlineData(false, PolicyTable.PrefixesMax)]
    [InlineData(true, PolicyTable.UsersMax)]
    public void Full_policy_table_allows_updating_a_policy_but_rejects_a_new_one(bool isForUser, int max)
    {
        PolicyCommand Numbered(int number) => PolicyCommand.Of(isForUser, Bytes($"{number}"), [null, null, 1]);
        _store.Administer(Enumerable.Range(0, max).Select(Numbered));

        Assert.Equal(ApplyError.TooManyPolicies, _store.Apply(Numbered(max)).Error);
        Assert.Equal(ApplyError.None, _store.Apply(Numbered(0) with { MaxKeys = 2, MaxLeases = 2 }).Error);
    }

    [Fact]
    public void Preview_of_uncommitted_entries_enforces_a_key_limit_set_by_one_of_them()
    {
        _store.Put("/a/1", "v");
        using var view = _store.State.OpenView();
        CommittedEntry Entry(ulong index, Command command) =>
            new(new AppliedId(1, index), CommittedKind.Command, CommandCodec.ToBytes(command), WantsResult: false);

        using var tail = TailView.TryOpen(view, [Entry(3, OneKey), Entry(4, Put("/a/2"))]);

        Assert.Equal(_store.State.CurrentRevision, tail!.Revision);
    }

    [Fact]
    public void Policy_encoding_matches_the_fixture_after_an_upgrade_from_feature_level_7()
    {
        using var store = new StoreDriver(Load(HexFile.Read("state-level-7")));
        store.Put("/a/1", "v");
        Assert.False(store.State.Allows(CommandCodec.ToBytes(OneKey)));
        store.Administer(new FeatureLevelCommand(8), OneKey, PolicyCommand.ForUser("bob", 5, 6, 7));
        store.Request(1, Put("/a/2"));
        store.Apply(WriteSlotsTests.Id(slot: 1, sequence: 1), Put("/a/2"));

        using var loaded = Load(SnapshotOf(store.State));
        var tables = loaded.Board.Current.Tables;
        byte[] rows =
        [
            .. Row(tables.Policies, 0), .. Row(tables.Policies, 1), .. Row(tables.Sessions, 0),
            .. Row(tables.WriteSlots, 0),
        ];

        HexFile.Demand("policy-rows", "two policies, and two ids of writes that exceeded a limit", rows, Sources());
        Assert.Throws<StateFormatException>(() => tables.Policies.WithRow(Row(tables.Policies, 0), default));
    }

    private static byte[] Row(ReplicatedTable table, int at)
    {
        var row = new byte[table.RowLength(at)];
        table.WriteRow(at, row);
        return row;
    }

    private static string Sources([CallerFilePath] string here = "") =>
        Path.GetDirectoryName(Path.GetDirectoryName(here))!;
}
