namespace Quorate.Mvcc.Tests;

/// <summary>The store tells its lasting memory from what awaits a checkpoint, and from what old views hold.</summary>
public sealed class HeldMemoryTests
{
    private const int Keys = 300, ChunkBytes = 1024;

    // Two stores get the same commands. Only one has views, so the other is the model of what is lasting.
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Views_and_new_values_do_not_add_to_the_lasting_memory(int seed)
    {
        var random = new Random(seed);
        using var model = new StoreDriver(Checkpoints.Options(new MemoryRecordStore()));
        using var viewed = new StoreDriver(Checkpoints.Options(new MemoryRecordStore()));
        List<ReadView> views = [];
        var mostHeld = 0L;
        for (var round = 0; round < 20; round++)
        {
            views.Add(viewed.State.OpenView());
            if (random.Next(3) == 0)
            {
                views[random.Next(views.Count)].Dispose();
            }

            for (var put = 0; put < Keys; put++)
            {
                var value = new byte[random.Next(2) == 0 ? 10 : random.Next(3 * ChunkBytes)];
                var command = new PutCommand(StoreDriver.Bytes($"key/{random.Next(Keys)}"), value);
                model.Apply(command);
                viewed.Apply(command);
            }

            Compact(model);
            Compact(viewed);
            Checkpoints.Take(model.State);
            if (random.Next(2) == 0)
            {
                Checkpoints.Take(viewed.State);
            }

            viewed.State.Sweep();
            var stats = viewed.State.Stats;
            mostHeld = Math.Max(mostHeld, stats.HeldBytes);

            // Each chunk that a view blocks keeps its unused end.
            var slack = (stats.RecordBytes / 8) + (2 * ChunkBytes);
            Assert.InRange(LastingOf(stats), stats.LiveRecordBytes, LastingOf(model.State.Stats) + slack);
        }

        views.ForEach(static view => view.Dispose());
        Compact(viewed);
        Checkpoints.Take(viewed.State);
        viewed.State.Sweep();
        Assert.Equal(0, viewed.State.Stats.ValueBlockBytes);
        Assert.Equal(0, viewed.State.Table.Log.HeldBytes);
        Assert.True(mostHeld > 10 * LastingOf(viewed.State.Stats));
    }

    private static long LastingOf(StateMachineStats stats) =>
        stats.NativeBytes - stats.ValueBlockBytes - stats.HeldBytes;

    private static void Compact(StoreDriver store)
    {
        store.Apply(new CompactCommand(store.State.CurrentRevision.Value));
        while (store.State.CompactStep(4096))
        {
        }
    }
}
