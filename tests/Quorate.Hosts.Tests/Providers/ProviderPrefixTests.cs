using Microsoft.Extensions.Logging;
using Orleans.Messaging;
using Orleans.Storage;

namespace Quorate.Hosts.Tests;

/// <summary>Providers that configuration selects, with real settings instead of the <see cref="TestPrefix"/>.</summary>
[Trait("Prefix", "Own")]
public sealed class ProviderPrefixTests(ProviderFixture node) : IClassFixture<ProviderFixture>
{
    private const string Named = "ConnectionName=kv";
    private const string Plain = "ConnectionStrings:kv=UP";
    private const string Shop = $"{Plain} Aspire:Quorate:Prefix=shop/";

    private static readonly string[] Sections = ["Clustering", "Reminders", "GrainStorage:Default"];
    private static readonly GrainId Grain = GrainId.Create("cart", "ada");

    private readonly string _service = $"{Guid.NewGuid():N}";
    private readonly TestLog _log = new();

    [Theory]
    [InlineData(Named, Shop)]
    [InlineData("ServiceKey=kv", Shop)]
    [InlineData(Named, $"{Plain} Aspire:Quorate:kv:Prefix=shop/")]
    [InlineData(Named, $"{Plain};Prefix=shop/ Aspire:Quorate:Prefix=other/")]
    [InlineData(Named, "Aspire:Quorate:kv:ConnectionString=UP Aspire:Quorate:Prefix=shop/")]
    [InlineData("ConnectionString=UP;Prefix=shop/", "")]
    [InlineData("ServiceKey=keyed", "ConnectionStrings:keyed=UP Aspire:Quorate:Prefix=shop/")]
    [InlineData("Prefix=orleans/", "ConnectionStrings:default=UP Aspire:Quorate:Prefix=shop/")]
    public async Task Every_provider_keeps_its_keys_under_the_prefix(string connection, string settings)
    {
        await WriteAsync(Silo(connection, settings), state: 1);

        Assert.Equal((4, 0), (await CountAsync("shop/"), await CountAsync("")));
        Assert.Single(await GatewaysAsync(connection, settings));
        Assert.Empty(Warnings());
    }

    [Fact]
    public async Task Applications_with_different_prefixes_share_neither_a_cluster_nor_state()
    {
        await WriteAsync(Silo(Named, Shop), state: 1);

        var blog = Silo(Named, $"{Plain} Aspire:Quorate:Prefix=blog/");

        Assert.Equal((0, 0, 0), await ReadAsync(blog));
    }

    [Fact]
    public async Task Keys_that_an_earlier_release_stored_outside_the_prefix_are_still_found()
    {
        await WriteAsync(Silo(Named, Plain), state: 7);

        Assert.Equal((1, 1, 7), await ReadAsync(Silo(Named, Shop)));
        Assert.Single(await GatewaysAsync(Named, Shop));
        Assert.Equal(0, await CountAsync("shop/"));
    }

    [Fact]
    public async Task Keys_outside_the_prefix_are_reported_once_with_the_command_that_copies_them()
    {
        await WriteAsync(Silo(Named, Plain), state: 7);

        await ReadAsync(Silo(Named, Shop));

        var warning = Assert.Single(Warnings());
        Assert.Contains("Found 4 keys", warning);
        Assert.Contains($" orleans/{_service}/ shop/orleans/{_service}/", warning);
    }

    [Fact]
    public async Task Application_with_keys_under_its_prefix_stays_there_and_reports_the_others()
    {
        await WriteAsync(Silo(Named, $"{Plain};Prefix=shop/"), state: 1);
        await WriteAsync(Silo(Named, Plain), state: 7);

        Assert.Equal((1, 1, 1), await ReadAsync(Silo(Named, Shop)));
        Assert.Contains("are not used", Assert.Single(Warnings()));
    }

    [Fact]
    public async Task Prefix_in_the_connection_string_applies_whatever_is_stored_outside_it()
    {
        await WriteAsync(Silo(Named, Plain), state: 7);

        Assert.Equal((0, 0, 0), await ReadAsync(Silo(Named, $"{Plain};Prefix=shop/ Aspire:Quorate:Prefix=shop/")));
        Assert.Empty(Warnings());
    }

    [Fact]
    public async Task State_outside_the_prefix_is_found_although_another_client_keeps_the_membership_under_it()
    {
        await WriteAsync(Silo(Named, $"{Plain};Prefix=shop/"), state: null);
        await WriteAsync(Silo(Named, Plain), state: 7);

        var silo = node.Build(
            Settings(Named, $"{Shop} ConnectionStrings:default=UP Orleans:Clustering:ConnectionName="),
            builder => Register(builder).UseOrleans());

        Assert.Equal((1, 1, 7), await ReadAsync(silo));
    }

    [Theory]
    [InlineData("shop/", 0)]
    [InlineData("orleans/", 7)]
    public async Task User_who_may_read_only_one_of_the_places_uses_that_one(string permitted, int state)
    {
        using var fatalErrors = new FatalErrorCheck();
        await using var cluster = await Quorate.Testing.TestCluster.StartAsync(1, fatalErrors.Options);
        var connection = $"ConnectionStrings:kv={cluster.ConnectionString};Timeout=2m";
        await WriteAsync(Silo(Named, connection), state: 7);
        var password = $"{Guid.NewGuid():N}";
        foreach (var name in (string[])["root", "app"])
        {
            await cluster.Client.Auth.AddUserAsync(name, password);
            await cluster.Client.Auth.AddRoleAsync(name);
            await cluster.Client.Auth.GrantRoleAsync(name, name);
        }

        await cluster.Client.Auth.GrantPermissionAsync("app", KeyRange.Prefix(permitted), KeyAccess.ReadWrite);
        await cluster.Client.Auth.EnableAsync();

        var silo = Silo(Named, $"{connection};User=app;Password={password} Aspire:Quorate:Prefix=shop/");

        Assert.Equal(state, (await ReadAsync(silo)).State);
    }

    [Fact]
    public async Task Connection_string_in_a_section_warns_that_it_does_not_use_the_shared_prefix()
    {
        var silo = Silo("ConnectionString=UP", "Aspire:Quorate:Prefix=shop/");

        await ReadAsync(silo);

        Assert.Contains("set by Aspire:Quorate:Prefix, is not used", Warnings().FirstOrDefault());
    }

    // Without a state, it writes only the membership table.
    private static async Task WriteAsync(IServiceProvider silo, int? state)
    {
        var address = SiloAddress.FromParsableString("127.0.0.1:1@1");
        await silo.GetRequiredService<IMembershipTable>().InsertRowAsync(
            new() { SiloAddress = address, Status = SiloStatus.Active, ProxyPort = 2 }, new(1, "0"));
        if (state is { } value)
        {
            await silo.GetRequiredService<IReminderTable>().UpsertRow(new() { GrainId = Grain, ReminderName = "r" });
            await silo.GetRequiredService<IGrainStorage>().WriteStateAsync("s", Grain, new GrainState<int>(value));
        }
    }

    private static async Task<(int Silos, int Reminders, int State)> ReadAsync(IServiceProvider silo)
    {
        var table = await silo.GetRequiredService<IMembershipTable>().ReadAllAsync();
        var reminders = await silo.GetRequiredService<IReminderTable>().ReadRows(Grain);
        var state = new GrainState<int>();
        await silo.GetRequiredService<IGrainStorage>().ReadStateAsync("s", Grain, state);
        return (table.Members.Count, reminders.Reminders.Count, state.State);
    }

    private List<string> Warnings() => [.. _log.LinesFrom(LogLevel.Warning)];

    private async Task<long> CountAsync(string prefix)
    {
        await using var store = new QuorateClient(node.Server.CallInvoker);
        return (await store.Kv.GetAsync(KeyRange.Prefix($"{prefix}orleans/{_service}/"))).Count;
    }

    private IServiceProvider Silo(string connection, string settings) =>
        node.Build(Settings(connection, settings), builder => Register(builder).UseOrleans());

    private Task<IList<Uri>> GatewaysAsync(string connection, string settings) => node
        .Build(Settings(connection, settings, Sections[..1]), builder => Register(builder).UseOrleansClient())
        .GetRequiredService<IGatewayListProvider>().GetGatewaysAsync(CancellationToken.None);

    private HostApplicationBuilder Register(HostApplicationBuilder builder)
    {
        builder.Logging.AddProvider(_log).AddFilter(static (category, _) => category!.StartsWith("Quorate"));
        if (builder.Configuration["ConnectionStrings:keyed"] is not null)
        {
            builder.AddKeyedQuorateClient("keyed");
        }

        if (builder.Configuration["ConnectionStrings:default"] is not null)
        {
            builder.AddQuorateClient("default");
        }

        return builder;
    }

    private string[] Settings(string connection, string settings, string[]? sections = null)
    {
        string[] all =
        [
            $"Orleans:ServiceId={_service}",
            .. from section in sections ?? Sections
               from setting in (string[])["ProviderType=Quorate", connection]
               select $"Orleans:{section}:{setting}",
            .. settings.Split(' ', StringSplitOptions.RemoveEmptyEntries),
        ];
        return [.. all.Select(setting => setting.Replace("UP", $"{node.Endpoint};Timeout=2m;LeaderTimeout=2m"))];
    }
}
