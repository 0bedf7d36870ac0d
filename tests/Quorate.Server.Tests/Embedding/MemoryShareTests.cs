using Quorate.Node;
using Quorate.Server.Tests.Nodes;

namespace Quorate.Server.Tests.Embedding;

/// <summary>A node that is given a share of its host's memory.</summary>
public sealed class MemoryShareTests
{
    private const long MiB = 1 << 20;

    [Fact]
    public async Task The_store_and_the_request_budget_are_sized_from_the_share()
    {
        await using var node = new RunningNode();
        var embedded = new EmbeddedNodeOptions
        {
            InMemory = true,
            ListenClientUrls = node.ClientUrls,
            ListenPeerUrls = node.PeerUrls,
            MemoryLimitBytes = 512 * MiB,
        };
        var heapLimit = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

        await node.StartAsync(embedded.ToServerOptions(node.Root), embedded.ToMemberOptions(node.Root));

        await Wait.UntilAsync(() => node.Server.Host.Space?.Memory.Status is not null);
        Assert.Equal(144 * MiB, node.Server.Host.Space!.Memory.Status!.AlarmBytes);
        Assert.Equal(256 * MiB, node.Server.Member.Status().QuotaBytes);
        Assert.Equal(96 * MiB, node.Server.Services.Memory.Limit);
        Assert.Equal(heapLimit, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);
    }

    // Three quarters of the share are 192 MiB, of which the runtime and the value cache take 72. Connections always get
    // half of the budget of 48 MiB, and at most 1.9 times as much as the budget.
    [Theory]
    [InlineData(0, 91)]
    [InlineData(60, 60)]
    [InlineData(200, 24)]
    public void Connections_get_what_the_store_leaves_of_the_share(long storeMiB, long connectionMiB)
    {
        var options = new EmbeddedNodeOptions { MemoryLimitBytes = 256 * MiB };
        var budget = BudgetOf(options, storeMiB * MiB);
        var connections = new ConnectionLimit(budget, max: 20_000);

        for (var i = 0; i < 4000; i++)
        {
            connections.Admit();
        }

        Assert.Equal(connectionMiB, budget.Connections.Used / MiB);
    }

    [Fact]
    public void A_configured_request_budget_overrides_the_plan()
    {
        var options = new EmbeddedNodeOptions
        {
            MemoryLimitBytes = 256 * MiB,
            Limits = new() { MemoryBudgetBytes = 40 * MiB },
        };

        Assert.Equal(40 * MiB, BudgetOf(options, storeBytes: 0).Limit);
    }

    // The process has 2 GB, which the runtime reports as 1,907 MiB.
    [Theory]
    [InlineData(184 * MiB, false, null)]
    [InlineData(2_000_000_000, false, null)]
    [InlineData(183 * MiB, false, "at least 184MiB with these settings, not 183MiB")]
    [InlineData(256 * MiB, true, "at least 280MiB with these settings, not 256MiB")]
    [InlineData(-1, false, "at least 184MiB with these settings, not -1 bytes")]
    [InlineData(2048 * MiB, false, "at most 1907MiB, the memory limit of this process, not 2048MiB")]
    public void The_share_must_fit_the_settings_and_the_process(long bytes, bool inMemory, string? fault)
    {
        var options = new ServerOptions { MemoryLimitBytes = bytes, ProcessLimitBytes = 1907 * MiB };
        var settings = new MemberOptions { Name = "a", DataDirectory = "a", InitialCluster = [], InMemory = inMemory };

        var faults = QuorateServer.FindFaults(options, settings);

        Assert.Equal(fault is null ? [] : [$"--memory-limit-bytes must be {fault}"], faults);
    }

    [Fact]
    public void The_share_must_exceed_the_budget_for_requests()
    {
        var options = new ServerOptions
        {
            MemoryLimitBytes = 256 * MiB,
            Limits = new ClientLimits { MemoryBudgetBytes = 256 * MiB },
        };
        var settings = new MemberOptions { Name = "a", DataDirectory = "a", InitialCluster = [] };

        var faults = QuorateServer.FindFaults(options, settings);

        Assert.Equal(["--memory-limit-bytes must be larger than --memory-budget-bytes, not 256MiB"], faults);
    }

    private static MemoryBudget BudgetOf(EmbeddedNodeOptions options, long storeBytes) =>
        options.ToServerOptions(root: null).CreateBudget(options.ToMemberOptions(root: null), () => storeBytes);
}
