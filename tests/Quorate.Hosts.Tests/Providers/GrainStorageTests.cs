using Orleans.Serialization;
using Orleans.Storage;

namespace Quorate.Hosts.Tests;

public sealed class GrainStorageTests(ProviderFixture node) : IClassFixture<ProviderFixture>
{
    private static readonly GrainId Grain = GrainId.Create("cart", "ada");

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [Trait("Tier", "System")]
    public async Task Grain_activation_never_overwrites_state_it_has_not_seen_even_if_writes_are_delayed(int seed)
    {
        var (random, network) = (new Random(seed), new DelayedWrites(node.Kv));
        var storage = node.Silo(client: network.Client).GetRequiredService<IGrainStorage>();

        // The value that the store should hold, or null for no record. Every write uses a unique value, and should
        // succeed only if the store still holds the value that the writing grain activation last saw.
        string? stored = null;
        var seen = new string?[2];
        var delayed = new Queue<(string? From, string? To)>();
        GrainState<Counter>[] states = [State(""), State("")];
        for (var step = 0; step < 400; step++)
        {
            var (rival, action) = (random.Next(2), random.Next(6));
            var (state, next) = (states[rival], action == 5 ? null : $"{step}");
            network.IsDelaying = random.Next(4) == 0;
            if (action == 0 && delayed.TryDequeue(out var late))
            {
                await network.DeliverOldestAsync();
                stored = stored == late.From ? late.To : stored;
            }
            else if (action < 3)
            {
                await storage.ReadStateAsync("s", Grain, state);
                AssertCurrent();
            }
            else if (network.IsDelaying)
            {
                Assert.Contains("OutcomeUnknown", (await Assert.ThrowsAsync<OrleansException>(ChangeAsync)).Message);
                delayed.Enqueue((seen[rival], next));
            }
            else if (seen[rival] != stored)
            {
                await Assert.ThrowsAsync<InconsistentStateException>(ChangeAsync);
            }
            else
            {
                await ChangeAsync();
                stored = next;
                AssertCurrent();
            }

            Task ChangeAsync()
            {
                state.State = new() { Text = $"{step}" };
                return next is null
                    ? storage.ClearStateAsync("s", Grain, state)
                    : storage.WriteStateAsync("s", Grain, state);
            }

            void AssertCurrent()
            {
                seen[rival] = stored;
                Assert.Equal(
                    (stored ?? "", stored is not null, stored is not null),
                    (state.State!.Text, state.RecordExists, state.ETag is not null));
            }
        }
    }

    [Fact]
    public async Task Write_with_an_ETag_from_another_provider_is_rejected()
    {
        var storage = node.Silo().GetRequiredService<IGrainStorage>();

        await Assert.ThrowsAsync<InconsistentStateException>(
            () => storage.WriteStateAsync("s", Grain, new GrainState<Counter>(new(), "W/1")));
    }

    [Fact]
    public async Task Storage_key_is_unique_per_grain_id_and_state_name_and_provider()
    {
        var silo = node.Silo("names");
        (GrainId Grain, string State)[] names =
        [
            (GrainId.Create("a/b", "c"), "d"), (GrainId.Create("a", "b/c"), "d"), (GrainId.Create("a", "b"), "c/d"),
            (GrainId.Create("a", "b%2Fc"), "d"),
            (new(Grain.Type, new([0xFE])), "d"), (new(Grain.Type, new([0xFF])), "d"),
        ];

        foreach (var (grain, state) in names)
        {
            await silo.GetRequiredService<IGrainStorage>().WriteStateAsync(state, grain, State(""));
            await silo.GetRequiredKeyedService<IGrainStorage>("second").WriteStateAsync(state, grain, State(""));
        }

        Assert.Equal(2 * names.Length, (await node.Kv.GetAsync(KeyRange.Prefix("orleans/names/"))).Count);
    }

    [Fact]
    public async Task Oversized_state_fails_with_an_error_that_reaches_a_remote_caller()
    {
        var silo = node.Silo();
        var serializer = silo.GetRequiredService<Serializer<Exception>>();

        var error = await Assert.ThrowsAnyAsync<Exception>(
            () => silo.GetRequiredService<IGrainStorage>().WriteStateAsync("s", Grain, State(new('x', 1_700_000))));

        Assert.Contains("TooLarge", serializer.Deserialize(serializer.SerializeToArray(error))!.Message);
    }

    [Fact]
    public async Task Stored_format_stays_readable()
    {
        await node.Kv.PutAsync("orleans/format/state/Default/cart/ada/s", """{"Text":"tea"}""");
        var state = State("");

        await node.Silo("format").GetRequiredService<IGrainStorage>().ReadStateAsync("s", Grain, state);

        Assert.Equal("tea", state.State!.Text);
    }

    private static GrainState<Counter> State(string text) => new(new() { Text = text });
}
