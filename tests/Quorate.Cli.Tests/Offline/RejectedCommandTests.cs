using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Offline;

public sealed class RejectedCommandTests : IDisposable
{
    private readonly MadeDirectory _made = new();

    [Theory]
    [InlineData("reset", "--yes")]
    [InlineData("recover", "--yes")]
    [InlineData("readdress other=http://127.0.0.1:1", "unknown member")]
    public async Task Rejected_command_neither_repairs_nor_cleans_the_directory(string line, string error)
    {
        var path = _made.Make(1, commit: 2, 2);
        var identity = await File.ReadAllBytesAsync(Path.Join(path, "identity"));
        identity[20] ^= 1;
        await File.WriteAllBytesAsync(Path.Join(path, "identity"), identity);
        foreach (var name in new[] { "identity.tmp", "peers", "peers-7", "unfinished" })
        {
            await File.WriteAllTextAsync(Path.Join(path, name), "x");
        }

        var before = MadeDirectory.Contents(path);

        var run = await TestRun.OfAsync([.. line.Split(' '), "--data-dir", path]);

        Assert.Contains(error, run.Error);
        Assert.Equal(before, MadeDirectory.Contents(path));
    }

    public void Dispose() => _made.Dispose();
}
