namespace Quorate.Hosts.Tests;

public sealed class ReminderTableTests(ProviderFixture node) : IClassFixture<ProviderFixture>
{
    private static readonly GrainId Grain = GrainId.Create("cart", "ada");
    private static readonly DateTime Start = new DateTime(2030, 1, 2, 3, 4, 5, DateTimeKind.Utc).AddTicks(1);

    [Fact]
    public async Task Reminders_with_special_characters_round_trip_separately_for_each_grain()
    {
        var table = Table();
        GrainId[] grains = [Grain, GrainId.Create("cart", "ada/é+%41"), new(GrainType.Create("a/b"), new([0xFF, 0]))];
        var entries = grains.Select(grain => Entry(grain, "a/b+c %2F ü")).ToArray();

        foreach (var entry in entries)
        {
            entry.ETag = await table.UpsertRow(entry);
        }

        foreach (var entry in entries)
        {
            Assert.Equal(Fields(entry), Fields(await table.ReadRow(entry.GrainId, entry.ReminderName)));
            Assert.Equal(Fields(entry), Fields(Assert.Single((await table.ReadRows(entry.GrainId)).Reminders)));
        }
    }

    [Fact]
    public async Task Concurrent_upserts_all_succeed_and_removing_the_reminder_requires_the_latest_ETag()
    {
        var table = Table();

        var etags = await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => table.UpsertRow(Entry(Grain))));

        var last = (await table.ReadRow(Grain, "r"))!.ETag!;
        Assert.Equal(5, etags.Distinct().Count());
        Assert.False(await table.RemoveRow(Grain, "r", etags.First(etag => etag != last)!));
        Assert.True(await table.RemoveRow(Grain, "r", last));
        Assert.False(await table.RemoveRow(Grain, "r", last));
        Assert.False(await table.RemoveRow(Grain, "r", ""));
        Assert.Null(await table.ReadRow(Grain, "r"));
    }

    [Fact]
    public async Task Reading_a_hash_range_returns_exactly_its_reminders_even_if_the_range_wraps_around()
    {
        var table = Table();
        var grains = Enumerable.Range(0, 1010).Select(i => GrainId.Create("cart", $"{i}")).ToArray();
        await Task.WhenAll(grains.Select(grain => table.UpsertRow(Entry(grain))));
        var hashes = grains.Select(grain => grain.GetUniformHashCode()).Order().ToArray();
        uint[] bounds = [0, hashes[3], hashes[700], uint.MaxValue];

        foreach (var (begin, end) in bounds.SelectMany(_ => bounds, (begin, end) => (begin, end)))
        {
            Assert.Equal(
                hashes.Where(hash => begin < end ? hash > begin && hash <= end : hash > begin || hash <= end),
                (await table.ReadRows(begin, end)).Reminders.Select(row => row.GrainId.GetUniformHashCode()).Order());
        }

        await table.TestOnlyClearTable();
        Assert.Empty((await table.ReadRows(0, 0)).Reminders);
    }

    [Fact]
    public async Task Delayed_upsert_does_not_overwrite_a_newer_schedule()
    {
        var network = new DelayedWrites(node.Kv) { IsDelaying = true };
        var table = node.Silo(client: network.Client).GetRequiredService<IReminderTable>();
        await Assert.ThrowsAsync<OrleansException>(() => table.UpsertRow(Entry(Grain)));
        network.IsDelaying = false;
        var etag = await table.UpsertRow(Entry(Grain));

        await network.DeliverOldestAsync();

        Assert.Equal(etag, (await table.ReadRow(Grain, "r"))!.ETag);
    }

    [Fact]
    public async Task Valid_reminder_JSON_is_read_and_invalid_JSON_gives_an_error_that_names_the_key()
    {
        var (table, expected) = (Table("format"), Entry(Grain));
        var prefix = $"orleans/format/reminders/{Grain.GetUniformHashCode():x8}/cart/ada/";
        await node.Kv.PutAsync($"{prefix}bad", "{}");
        var put = await node.Kv.PutAsync(
            $"{prefix}r", """{"startAt":"2030-01-02T03:04:05.0000001Z","period":"90.00:00:00"}""");
        expected.ETag = $"{put.Header.Revision}";

        Assert.Equal(Fields(expected), Fields(await table.ReadRow(Grain, "r")));
        var error = await Assert.ThrowsAsync<OrleansException>(() => table.ReadRows(Grain));
        Assert.Contains($"{prefix}bad", error.Message);
    }

    private static ReminderEntry Entry(GrainId grain, string name = "r") =>
        new() { GrainId = grain, ReminderName = name, StartAt = Start, Period = TimeSpan.FromDays(90) };

    private static object Fields(ReminderEntry? entry) =>
        (entry!.GrainId, entry.ReminderName, entry.StartAt, entry.StartAt.Kind, entry.Period, entry.ETag);

    private IReminderTable Table(string? service = null) => node.Silo(service).GetRequiredService<IReminderTable>();
}
