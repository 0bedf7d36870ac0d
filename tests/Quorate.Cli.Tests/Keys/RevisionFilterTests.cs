using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Keys;

public sealed class RevisionFilterTests(RealNode node) : IClassFixture<RealNode>
{
    [Fact]
    public async Task Keys_are_filtered_by_create_or_mod_revision()
    {
        await node.RunAsync("put", "a", "made at 2");
        await node.RunAsync("put", "b", "made at 3");
        await node.RunAsync("put", "a", "changed at 4");

        Assert.Equal("a", await KeysAsync("--min-mod-rev=4"));
        Assert.Equal("b", await KeysAsync("--max-mod-rev=3"));
        Assert.Equal("b", await KeysAsync("--min-create-rev=3"));
        Assert.Equal("a", await KeysAsync("--max-create-rev=2"));
    }

    private async Task<string> KeysAsync(string flag) =>
        (await node.RunAsync("get", "a", "z", "--keys-only", flag)).Out.Trim();
}
