namespace Quorate.Mvcc.Tests;

/// <summary>Checks that the state machine follows etcd's data model.</summary>
public sealed class StateMachineTests
{
    [Fact]
    public void An_empty_store_is_at_revision_1_and_the_first_put_creates_revision_2()
    {
        using var store = new StoreDriver();
        Assert.Equal("applied=0@0 revision=1 compact=-1 hash=0000000000000000", store.State.ToString());

        var result = store.Put("k", "v");

        Assert.Equal(new Revision(2), result.Revision);
        Assert.Equal("k v1 created=2 mod=2 1 B", Get(store, "k").ToString());
    }

    [Fact]
    public void Version_and_create_revision_restart_after_a_delete()
    {
        using var store = new StoreDriver();
        store.Put("k", "a");
        store.Put("k", "a");
        Assert.Equal("k v2 created=2 mod=3 1 B", Get(store, "k").ToString());

        Assert.Equal(1, store.Delete("k").Deleted);
        store.Put("k", "b");

        Assert.Equal("k v1 created=5 mod=5 1 B", Get(store, "k").ToString());
    }

    [Fact]
    public void A_command_that_changes_nothing_creates_no_revision()
    {
        using var store = new StoreDriver();
        store.Put("k", "v");

        store.Delete("missing");
        store.Delete("a", "b");
        store.Apply(new TxnCommand([], [], []));
        store.Apply(new CompactCommand(2));
        store.Apply(new PutCommand(Bytes("k"), Bytes("v"), Lease: 5));
        store.Apply(new MemberPublishCommand(1, "n1", []));
        store.Gather(CommittedKind.Noop, default);
        store.Gather(CommittedKind.ConfigChange, Bytes("config"));
        store.Flush();

        Assert.Equal(new Revision(2), store.State.CurrentRevision);
        Assert.Equal(new AppliedId(1, 9), store.State.Applied);
    }

    [Fact]
    public void A_range_delete_uses_one_revision_and_returns_the_previous_values()
    {
        using var store = new StoreDriver();
        store.Put("a", "1");
        store.Put("b", "2");
        store.Put("c", "3");

        var result = store.Apply(new DeleteRangeCommand(Bytes("a"), Bytes("c"), PrevKv: true));

        Assert.Equal((2L, new Revision(5)), (result.Deleted, result.Revision));
        Assert.Equal(["a", "b"], result.PrevKvs.Select(kv => TwinStore.Text(kv.Key)));
        Assert.Equal(1, store.State.Stats.Keys);
    }

    [Fact]
    public void A_range_of_many_keys_is_deleted_in_one_revision_and_in_order()
    {
        using var store = new StoreDriver(new StateMachineOptions());
        for (var i = 0; i < 10_000; i++)
        {
            store.Gather(new PutCommand(Bytes($"k{i:d5}"), default), wantsResult: false);
        }

        store.Flush();
        var result = store.Apply(new DeleteRangeCommand(Bytes("k00001"), Bytes("k09999"), PrevKv: true));

        Assert.Equal((9_998L, new Revision(10_002)), (result.Deleted, result.Revision));
        Assert.Equal(
            Enumerable.Range(1, 9_998).Select(i => $"k{i:d5}"), result.PrevKvs.Select(kv => TwinStore.Text(kv.Key)));
        Assert.Equal(2, store.State.Stats.Keys);
    }

    [Fact]
    public void Client_errors_are_returned_instead_of_thrown_and_change_nothing()
    {
        using var store = new StoreDriver();
        store.Put("k", "v");
        store.Put("k", "w");

        Assert.Equal(ApplyError.LeaseNotFound, store.Apply(new PutCommand(Bytes("k"), default, Lease: -4)).Error);
        Assert.Equal(
            ApplyError.KeyNotFound, store.Apply(new PutCommand(Bytes("x"), default, IgnoreValue: true)).Error);
        Assert.Equal(ApplyError.FutureRevision, store.Apply(new CompactCommand(4)).Error);
        Assert.Equal(ApplyError.None, store.Apply(new CompactCommand()).Error);
        Assert.Equal(ApplyError.Compacted, store.Apply(new CompactCommand(3)).Error);
        Assert.Equal(ApplyError.Compacted, store.Apply(new CompactCommand(-9)).Error);

        Assert.Equal(new Revision(3), store.State.CurrentRevision);
        Assert.Equal(new Revision(3), store.State.CompactRevision);
    }

    [Fact]
    public void Compacting_at_0_is_accepted_once_by_a_store_that_was_never_compacted()
    {
        using var store = new StoreDriver();
        store.Put("k", "v");
        Assert.Equal(Revision.NeverCompacted, store.State.CompactRevision);
        Assert.Equal(ApplyError.Compacted, store.Apply(new CompactCommand(-1)).Error);
        Assert.Equal(ApplyError.Compacted, store.Apply(new CompactCommand(long.MinValue)).Error);

        Assert.Equal(ApplyError.None, store.Apply(new CompactCommand(0)).Error);
        using var loaded = new StoreDriver(StoreDriver.Load(StoreDriver.SnapshotOf(store.State)));

        Assert.All(
            [store, loaded],
            each => Assert.Equal(ApplyError.Compacted, each.Apply(new CompactCommand(0)).Error));
        Assert.Equal(ApplyError.None, store.Apply(new CompactCommand(1)).Error);
    }

    [Fact]
    public void A_put_can_keep_the_value_and_return_the_previous_one()
    {
        using var store = new StoreDriver();
        store.Put("k", "v");

        var result = store.Apply(
            new PutCommand(Bytes("k"), default, IgnoreValue: true, IgnoreLease: true, PrevKv: true));

        Assert.Equal("k v1 created=2 mod=2 1 B", Assert.Single(result.PrevKvs).ToString());
        Assert.Equal("k v2 created=2 mod=3 1 B", Get(store, "k").ToString());
        Assert.Empty(store.Apply(new PutCommand(Bytes("new"), default, PrevKv: true)).PrevKvs);
    }

    [Fact]
    public void Malformed_commands_are_skipped_identically_on_every_node()
    {
        using var store = new StoreDriver();
        var put = CommandCodec.ToBytes(new PutCommand(Bytes("k"), Bytes("v")));
        store.Gather(CommittedKind.Command, put.AsMemory(0, put.Length - 1));
        store.Gather(CommittedKind.Command, default);
        store.Gather(CommittedKind.Command, new byte[] { 2, CommandFormat.DeleteRange, 0, 0 });
        store.Flush();

        Assert.All(store.Results, result => Assert.Equal(ApplyError.Malformed, result.Error));
        Assert.Equal(Revision.Empty, store.State.CurrentRevision);
    }

    [Theory]
    [InlineData(1, 1, "version 1")]
    [InlineData(2, 200, "kind 200")]
    public void An_unknown_command_stops_the_node_before_any_write_of_its_batch_is_visible(
        byte version, byte kind, string expected)
    {
        using var store = new StoreDriver();
        store.Put("k", "v");
        store.Gather(new PutCommand(Bytes("other"), Bytes("v")));
        store.Gather(CommittedKind.Command, new byte[] { version, kind, 0 });

        var stopped = Assert.Throws<UnknownCommandException>(store.Flush);

        Assert.Contains(expected, stopped.Message);
        Assert.Equal(new AppliedId(1, 1), store.State.Applied);
        using var view = store.State.OpenView();
        Assert.False(view.TryGet(Bytes("other").Span, out _));
        Assert.Throws<StoreInvariantException>(() => store.Put("k", "w"));
        Assert.Throws<StoreInvariantException>(() => store.State.CompactStep(1000));
        Assert.Throws<StoreInvariantException>(store.State.BeginSnapshot);
    }

    [Fact]
    public void An_unknown_entry_kind_throws_UnknownCommandException()
    {
        using var store = new StoreDriver();
        store.Gather((CommittedKind)9, default);

        Assert.Contains("kind 9", Assert.Throws<UnknownCommandException>(store.Flush).Message);
    }

    [Fact]
    public void Entries_must_be_applied_in_log_order()
    {
        using var store = new StoreDriver();
        var skipped = new CommittedEntry(new AppliedId(1, 2), CommittedKind.Noop, default, false);

        var violation = Assert.Throws<StoreInvariantException>(() => store.State.ApplyBatch([skipped], store));

        Assert.Contains("entry 2@1 is applied out of order, after entry 0@0", violation.Message);
    }

    [Fact]
    public void Command_results_are_optional_and_do_not_affect_the_state_hash()
    {
        using var waited = new StoreDriver();
        using var silent = new StoreDriver();
        for (var i = 0; i < 10; i++)
        {
            var command = new PutCommand(Bytes("k"), Bytes($"{i}"), PrevKv: true);
            waited.Gather(command, wantsResult: true);
            silent.Gather(command, wantsResult: i == 3);
        }

        waited.Flush();
        silent.Flush();

        Assert.Equal(10, waited.Results.Count);
        Assert.Equal(new Revision(5), Assert.Single(silent.Results).Revision);
        Assert.Equal(waited.State.Hash, silent.State.Hash);
    }

    [Fact]
    public void Hashes_stay_different_once_states_have_diverged()
    {
        using var left = new StoreDriver();
        using var right = new StoreDriver();
        left.Put("k", "a");
        right.Put("k", "b");
        Assert.NotEqual(left.State.Hash, right.State.Hash);

        left.Put("k", "same");
        right.Put("k", "same");

        Assert.NotEqual(left.State.Hash, right.State.Hash);
    }

    [Fact]
    public void Members_and_the_configuration_are_part_of_the_state()
    {
        using var store = new StoreDriver();
        store.Gather(CommittedKind.ConfigChange, Bytes("config"));
        store.Gather(new MemberPublishCommand(9, "n9", ["http://nine"]));
        store.Gather(new MemberPublishCommand(3, "n3", []));
        store.Gather(new MemberPublishCommand(9, "nine", ["http://a", "http://b"]));
        store.Flush();

        using var loaded = StoreDriver.Load(StoreDriver.SnapshotOf(store.State));
        foreach (var members in new[] { store.State.Members, loaded.Members })
        {
            Assert.Equal((1UL, "config"), (members.ConfigIndex, TwinStore.Text(members.ConfigBytes)));
            Assert.Equal(
                ["n3 (0000000000000003) ", "nine (0000000000000009) http://a,http://b"],
                members.Members.Select(member => member.ToString()));
            Assert.Equal("n3", members.Find(3)?.Name);
            Assert.Null(members.Find(4));
        }
    }

    [Fact]
    public void A_full_member_table_rejects_new_members_but_accepts_updates()
    {
        var table = MemberTable.Empty;
        for (var id = 1UL; id <= MemberTable.MembersMax; id++)
        {
            Assert.True(table.TryPublish(new MemberAttributes(id, "n", []), StateLimits.Default, out table));
        }

        Assert.False(table.TryPublish(new MemberAttributes(0, "n", []), StateLimits.Default, out table));

        Assert.True(table.TryPublish(new MemberAttributes(7, "again", []), StateLimits.Default, out table));
        Assert.Equal(MemberTable.MembersMax, table.Members.Count);
    }

    [Fact]
    public void Removed_members_free_their_rows_in_the_member_table()
    {
        var table = MemberTable.Empty;
        foreach (var id in new ulong[] { 2, 5, 9 })
        {
            Assert.True(table.TryPublish(new MemberAttributes(id, "n", []), StateLimits.Default, out table));
        }

        Assert.Equal([5ul, 9], table.WithoutOthers([3, 5, 9]).Members.Select(member => member.Id));
        Assert.Same(table, table.WithoutOthers([]));
    }

    [Fact]
    public void Validation_lists_all_invalid_options()
    {
        var options = new StateMachineOptions { ChunkBytes = 3000, RetiredNodesMax = 0 };

        var refused = Assert.Throws<ArgumentException>(() => new StateMachine(options));

        Assert.Contains("ChunkBytes is 3000", refused.Message);
        Assert.Contains("RetiredNodesMax is 0", refused.Message);
    }

    private static ReadOnlyMemory<byte> Bytes(string text) => StoreDriver.Bytes(text);

    private static KeyValue Get(StoreDriver store, string key)
    {
        using var view = store.State.OpenView();
        Assert.True(view.TryGet(Bytes(key).Span, out var kv));
        return kv;
    }
}
