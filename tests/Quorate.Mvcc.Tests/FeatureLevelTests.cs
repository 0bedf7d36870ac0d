using static Quorate.Mvcc.Tests.StoreDriver;

namespace Quorate.Mvcc.Tests;

/// <summary>Applies the same log with this build and with one that supports the next feature level.</summary>
public sealed class FeatureLevelTests
{
    [Fact]
    public void A_new_store_is_at_the_first_level_and_the_level_never_falls()
    {
        using var store = new StoreDriver(NextLevelTable.Options());
        Assert.Equal(1u, store.State.FeatureLevel);

        store.Apply(new FeatureLevelCommand(NextLevelTable.NextLevel));
        store.Apply(new FeatureLevelCommand(1));

        Assert.Equal(NextLevelTable.NextLevel, store.State.FeatureLevel);
        Assert.Equal(ApplyError.Malformed, store.Apply(new FeatureLevelCommand(0)).Error);
    }

    [Fact]
    public void An_unsupported_level_stops_the_node_with_an_error_that_names_both_levels()
    {
        using var store = new StoreDriver();
        store.Gather(new FeatureLevelCommand(NextLevelTable.NextLevel));

        var stopped = Assert.Throws<UnknownCommandException>(store.Flush);

        Assert.Contains(
            "feature level 10, but this node supports only level 9", stopped.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Old_and_new_builds_have_the_same_hash_and_snapshot_at_the_old_feature_level()
    {
        using var old = new StoreDriver();
        using var next = new StoreDriver(NextLevelTable.Options());
        foreach (var store in new[] { old, next })
        {
            store.Put("k", "v");
            store.Apply(new FeatureLevelCommand(1));
        }

        Assert.Equal(old.State.Hash, next.State.Hash);
        Assert.Equal(SnapshotOf(old.State), SnapshotOf(next.State));
    }

    [Fact]
    public void A_command_of_the_next_level_is_allowed_once_the_level_is_active()
    {
        using var store = new StoreDriver(NextLevelTable.Options());
        Assert.True(store.State.Allows(CommandCodec.ToBytes(new PutCommand(Bytes("k"), default))));
        Assert.False(store.State.Allows(NextLevelTable.Add(5)));

        store.Apply(new FeatureLevelCommand(NextLevelTable.NextLevel));

        Assert.True(store.State.Allows(NextLevelTable.Add(5)));
        store.Gather(CommittedKind.Command, NextLevelTable.Add(5));
        store.Gather(CommittedKind.Command, NextLevelTable.Add(7));
        store.Flush();
        using var loaded = Load(store.State, NextLevelTable.Options());
        Assert.Equal(store.State.Hash, loaded.Hash);
        Assert.Equal(SnapshotOf(store.State), SnapshotOf(loaded));
        Assert.Equal((2UL, 12UL), TallyOf(loaded));
    }

    [Fact]
    public void Applying_a_command_throws_if_its_feature_level_is_not_active_yet()
    {
        using var store = new StoreDriver(NextLevelTable.Options());
        store.Gather(CommittedKind.Command, NextLevelTable.Add(5));

        Assert.Contains("kind 200", Assert.Throws<UnknownCommandException>(store.Flush).Message);
    }

    [Fact]
    public void A_snapshot_of_an_unsupported_feature_level_is_rejected_with_an_error_that_names_the_level()
    {
        using var store = new StoreDriver(NextLevelTable.Options());
        store.Apply(new FeatureLevelCommand(NextLevelTable.NextLevel));
        store.Gather(CommittedKind.Command, NextLevelTable.Add(5));
        store.Flush();
        var bytes = SnapshotOf(store.State);

        var loading = Assert.Throws<StateFormatException>(() => StoreDriver.Load(bytes));
        var receiving = Assert.Throws<StateFormatException>(() => new StateInspector(Tiny).Feed(bytes));

        Assert.Contains(
            "feature level 10, but this node supports only level 9", loading.Message, StringComparison.Ordinal);
        Assert.Equal(loading.Message, receiving.Message);
    }

    [Fact]
    public void An_unknown_table_is_rejected_even_at_a_supported_level()
    {
        using var store = new StoreDriver(NextLevelTable.Options());
        store.Apply(new FeatureLevelCommand(NextLevelTable.NextLevel));
        var bytes = SnapshotOf(store.State);

        var refused = Assert.Throws<StateFormatException>(
            () => new StateInspector(new StateMachineOptions { FeatureLevel = NextLevelTable.NextLevel }).Feed(bytes));

        Assert.Contains("table 'tally' (version 1), which this version does not support", refused.Message);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(4096)]
    public void Snapshot_inspector_detects_truncation_and_bad_checksums_however_its_input_is_split(int pieceBytes)
    {
        using var store = new StoreDriver();
        store.Put("k", new string('v', 5000));
        var bytes = SnapshotOf(store.State);

        Inspect(bytes, pieceBytes);

        Assert.Contains(
            "truncated", Assert.Throws<StateFormatException>(() => Inspect(bytes[..^1], pieceBytes)).Message);
        bytes[^1] ^= 1;
        Assert.Contains("checksum", Assert.Throws<StateFormatException>(() => Inspect(bytes, pieceBytes)).Message);
    }

    [Fact]
    public void A_table_that_is_missing_from_a_snapshot_is_loaded_as_empty()
    {
        using var store = new StoreDriver();
        store.Put("k", "v");
        using var loaded = Load(store.State, NextLevelTable.Options());

        Assert.Equal((0UL, 0UL), TallyOf(loaded));
        Assert.Equal(store.State.Hash, loaded.Hash);
    }

    private static (ulong Count, ulong Sum) TallyOf(StateMachine state)
    {
        using var view = state.OpenView();
        var table = (NextLevelTable)view.Root.Tables[view.Root.Tables.Count - 1];
        return (table.Count, table.Sum);
    }

    private static StateMachine Load(StateMachine state, StateMachineOptions options)
    {
        using var loader = new StateLoader(options);
        loader.Feed(SnapshotOf(state));
        return loader.Complete();
    }

    private static void Inspect(byte[] bytes, int pieceBytes)
    {
        var inspector = new StateInspector(Tiny);
        foreach (var piece in bytes.Chunk(pieceBytes))
        {
            inspector.Feed(piece);
        }

        inspector.Complete();
    }
}
