using Quorate.Cli.Tests.Fakes;
using Quorate.Storage;

namespace Quorate.Cli.Tests.Offline;

public sealed class ReaddressCommandTests : IDisposable
{
    private readonly MadeDirectory _made = new();

    [Fact]
    public async Task Readdress_records_new_addresses_and_keeps_the_identity()
    {
        var path = _made.Make(1, commit: 2, 2);
        var before = MadeDirectory.IdentityOf(path);

        var run = await TestRun.OfAsync(
            ["readdress", "--data-dir", path, "n1=http://a:1,n2=http://b:1/,n3=http://c:1,n3=http://c:2"]);

        Assert.Equal(("", 0), (run.Error, run.ExitCode));
        Assert.Equal(
            [
                "n1: this member; its URLs come from its command line",
                "n2: was http://127.0.0.2:2380, now http://b:1",
                "n3: was http://127.0.0.3:2380, now http://c:1, http://c:2",
            ],
            run.Out.Split('\n')[..3]);
        Assert.Equal(before, MadeDirectory.IdentityOf(path));
        using var directory = DataDirectory.Open(new RealFileSystem(), path);
        Assert.Equal(["n1", "n2", "n3"], directory.Addresses.Select(noted => noted.Member));
        Assert.Equal(["http://c:1", "http://c:2"], directory.Addresses[2].PeerUrls);
    }

    [Theory]
    [InlineData("n4=http://d:1", "unknown member \"n4\"; the members are \"n1\", \"n2\", \"n3\"")]
    [InlineData("n2", "'n2' is not NAME=URL")]
    [InlineData("n2=b:1", "'b:1' is not a valid URL")]
    [InlineData("n2=http://0.0.0.0:2380", "other members cannot connect to http://0.0.0.0:2380")]
    [InlineData("n2=http://b:0", "other members cannot connect to 'http://b:0'")]
    [InlineData("n2=http://שרת1.invalid:2380", "neither an IP address nor a valid DNS name")]
    public async Task Invalid_address_list_is_rejected_and_nothing_is_written(string list, string expected)
    {
        var path = _made.Make(1, commit: 2, 2);

        var run = await TestRun.OfAsync(["readdress", "--data-dir", path, list]);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains(expected, run.Error, StringComparison.Ordinal);
        Assert.False(File.Exists(Path.Combine(path, AddressFile.Name)));
    }

    public void Dispose() => _made.Dispose();
}
