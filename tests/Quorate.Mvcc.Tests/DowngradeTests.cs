using static Quorate.Mvcc.Tests.StoreDriver;

namespace Quorate.Mvcc.Tests;

/// <summary>Tests that the downgrade flag is part of the replicated state.</summary>
public sealed class DowngradeTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Snapshot_holds_the_downgrade_flag_as_set_by_the_latest_command(bool isEnabled)
    {
        using var store = new StoreDriver();
        store.Apply(new FeatureLevelCommand(3));

        store.Apply(new DowngradeCommand(!isEnabled));
        store.Apply(new DowngradeCommand(isEnabled));

        using var loaded = Load(SnapshotOf(store.State));
        using var view = loaded.OpenView();
        Assert.Equal((isEnabled, Revision.Empty), (view.IsDowngradeEnabled, view.Revision));
    }
}
