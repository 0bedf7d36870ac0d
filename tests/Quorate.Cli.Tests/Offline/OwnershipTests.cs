using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Offline;

/// <summary>Offline commands that run as root leave a directory that the service user can open.</summary>
public sealed class OwnershipTests : IDisposable
{
    private readonly MadeDirectory _made = new();

    [TheoryNeeding(Needs.Linux, Needs.Root)]
    [Trait("Tier", "System")]
    [InlineData("recover --yes --data-dir HOME/data")]
    [InlineData("reset --yes --data-dir HOME/data")]
    [InlineData("readdress n2=http://127.0.0.9:2380 --data-dir HOME/data")]
    [InlineData("snapshot restore HOME/backup.db --data-dir HOME/new/data/")]
    [InlineData("db verify HOME/data")]
    [InlineData("db inspect HOME/data")]
    public async Task Every_file_belongs_to_the_service_user(string line)
    {
        var home = Directory.CreateDirectory(_made.PathOf("home")).FullName;
        Directory.Move(_made.Make(1, commit: 2, 2, 2), $"{home}/data");
        await TestRun.OfAsync(["db", "salvage", $"{home}/data", $"{home}/backup.db"]);
        File.Delete($"{home}/data/lock");
        await Checkout.RunAsync("chown", "-R", "1234:5678", home);

        var run = await TestRun.OfAsync([.. line.Split(' ').Select(word => word.Replace("HOME", home))]);

        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Equal("", await Checkout.RunAsync("find", home, "!", "-uid", "1234", "-o", "!", "-gid", "5678"));
    }

    public void Dispose() => _made.Dispose();
}
