namespace Quorate.Node.Tests.Members;

/// <summary>
/// Tests that a node rejects configured names and URLs that a peer handshake or a log entry cannot hold.
/// </summary>
public sealed class StartAddressTests
{
    private const string Url = "http://n1:2380";

    public static TheoryData<string, string[], string> Peers => new()
    {
        { "n\n2", ["http://n2:2380"], "no control characters" },
        { new string('n', 257), ["http://n2:2380"], "1 to 256 bytes" },
        { "n2", ["http://n2:2380/#\n:2380"], "no control characters" },
        { "n2", [$"http://{new string('n', 4096)}:2380"], "1 to 512 bytes" },
        { "n2", [.. Enumerable.Range(1, 9).Select(static port => $"http://n2:{port}")], "limited to 8" },
    };

    [Theory]
    [MemberData(nameof(Peers))]
    public void Initial_cluster_with_an_invalid_or_oversized_name_or_url_is_rejected(
        string name, string[] urls, string fault)
    {
        var options = new MemberOptions
        {
            Name = "n1",
            DataDirectory = "/data",
            InitialCluster = [new("n1", [Url]), new(name, urls)],
        };

        Assert.Contains(fault, Assert.Single(options.Validate()), StringComparison.Ordinal);
    }

    [Fact]
    public void Invalid_or_oversized_advertised_urls_are_rejected()
    {
        var options = new MemberOptions
        {
            Name = "n1",
            DataDirectory = "/data",
            InitialCluster = [],
            AdvertisePeerUrls = [$"\t{Url}"],
            AdvertiseClientUrls = [$"http://n1:2379/{new string('x', 70_000)}"],
        };

        Assert.Equal(2, options.Validate().Count);
    }
}
