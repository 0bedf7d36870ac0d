using static Quorate.Mvcc.Tests.StoreDriver;

namespace Quorate.Mvcc.Tests;

/// <summary>Tests that the downgrade flag is part of the replicated state.</summary>
public sealed class DowngradeTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Latest_downgrade_command_wins_and_is_in_the_snapshot(bool isEnabled)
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
