using Quorate.Server.Services;
using Quorate.Server.Tests.Http;
using Quorate.Server.Tests.Nodes;

namespace Quorate.Server.Tests.Service;

/// <summary>The service layer works with a new frontend.</summary>
public sealed class CustomFrontendTests
{
    [Fact]
    public async Task A_line_protocol_frontend_can_put_and_get_keys_and_list_members()
    {
        await using var node = new RunningNode();
        await node.StartAsync();
        var door = DoorOf(node.Server.Services);

        Assert.Equal("OK 2", await door.AnswerAsync("PUT color green tea"));
        Assert.Equal("VALUE green tea", await door.AnswerAsync("GET color"));
        Assert.Equal("NONE", await door.AnswerAsync("GET shape"));
        Assert.Equal("MEMBERS n1", await door.AnswerAsync("MEMBERS"));
        Assert.Equal("{\"color\":\"green tea\"}", (await node.GetAsync("/key/color")).Text);
    }

    [Fact]
    public async Task Limits_and_errors_are_the_same_for_every_frontend()
    {
        await using var api = await ApiUnderTest.StartAsync();
        var door = DoorOf(api.Services);
        api.Member.Propose = static () => Quorate.Node.ProposeOutcome.NotDone(Quorate.Raft.RefusalReason.NoSpace);

        var refused = await door.AnswerAsync("PUT key value");
        var tooLarge = await door.AnswerAsync($"PUT key {new string('v', 2_000_000)}");

        Assert.StartsWith("ERROR NoSpace: the disk of \"n1\" is full", refused, StringComparison.Ordinal);
        Assert.StartsWith("ERROR TooLarge: the request is 20000", tooLarge, StringComparison.Ordinal);
        Assert.Single(api.Member.Proposed);
    }

    private static LineDoor DoorOf(ServiceLayer services) => new(services.Kv, services.Cluster, TimeProvider.System);
}
