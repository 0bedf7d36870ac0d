using Quorate.Cli.Tests.Maintenance;
using Quorate.Client;

namespace Quorate.Cli.Tests.Processes;

/// <summary>With little memory, a command works or reports an error, but does not crash.</summary>
[Trait("Tier", "System")]
public sealed class CommandMemoryProcessTests : StandbyFixture
{
    private const int HeapMiB = 48;

    private static readonly (string, string)[] SmallHeap = [("DOTNET_GCHeapHardLimit", $"{HeapMiB << 20:x}")];

    [Theory]
    [InlineData("the value on standard input is too large", "put", "k")]
    [InlineData("the command ran out of memory", "txn")]
    public async Task Input_larger_than_the_heap_is_rejected(string expected, params string[] words)
    {
        using var process = new ChildProcess(
            [.. QuorateProcess.Command, .. words, "--endpoints", Source.Endpoint], SmallHeap, keepsInputOpen: true);
        var line = $"value(\"k\") = \"{new string('v', 1 << 20)}\"";

        Assert.ThrowsAny<IOException>(() => Enumerable.Repeat(line, 2 * HeapMiB).ToList().ForEach(process.Type));

        Assert.Equal(1, await process.AwaitExitAsync());
        Assert.StartsWith($"error: {expected}", process.Output);
        Assert.Null((await From.GetAsync("k")).First);
    }

    [Fact]
    public async Task Line_larger_than_the_heap_is_rejected()
    {
        using var folder = new TempFolder();
        var path = Path.Join(folder, "script");
        await File.WriteAllBytesAsync(path, new byte[HeapMiB << 20]);

        using var shell = QuorateProcess.StartWith(SmallHeap, "shell", "-f", path, "--endpoints", Source.Endpoint);

        Assert.Equal(1, await shell.AwaitExitAsync());
        Assert.Contains("line 1 is longer than 4 MiB", shell.Output);
    }

    [Fact]
    [Trait("Tier", "Nightly")]
    public async Task Standby_resumes_after_more_changes_than_its_heap_holds()
    {
        // Comparing these keys takes many pages, during which the changes are read ahead.
        await FillAsync(From, "p/", 30_000);
        await SyncAsync();
        var value = new byte[100_000];
        for (var number = 0; number < 20 * HeapMiB; number++)
        {
            await From.PutAsync($"p/large/{number % 20}", value);
        }

        await From.PutAsync("p/last", "1");

        using var mirror = QuorateProcess.StartWith(
            SmallHeap, "make-mirror", Destination.Endpoint, "--standby", "--prefix=p/", "--endpoints", Source.Endpoint);
        await Wait.UntilAsync(async () => !mirror.IsRunning || (await To.GetAsync("p/last")).First is not null);

        Assert.True(mirror.IsRunning, mirror.Output);
        Assert.DoesNotContain("memory", mirror.Output);
    }
}
