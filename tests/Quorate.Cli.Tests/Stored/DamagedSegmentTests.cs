using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Stored;

/// <summary>Commands on a directory whose segment files are damaged.</summary>
[Collection(nameof(StoredNodes))]
public sealed class DamagedSegmentTests
{
    private const string Fixture = "4cf8fbe-cluster";

    [Fact]
    public async Task Offline_commands_report_damage_in_a_value_or_an_index()
    {
        await using var nodes = new StoredNodes(Fixture);
        var (n1, n4) = (nodes.PathOf("n1"), nodes.PathOf("n4"));
        var intact = await TestRun.OfAsync(["db", "inspect", n4]);
        var before = await TestRun.OfAsync(["db", "inspect", n1]);
        var value = Damage(Path.Combine(n1, "snapshots"), "grüße"u8);
        var index = Damage(Path.Combine(n4, "snapshots-2"), "boundary/text"u8);

        var inspected = await TestRun.OfAsync(["db", "inspect", n1]);
        var recovered = await TestRun.OfAsync(["recover", "--data-dir", n1, "--yes"]);
        var older = await TestRun.OfAsync(["db", "inspect", n4]);
        var reset = await TestRun.OfAsync(["reset", "--data-dir", n4, "--yes"]);

        // "db inspect" fails on the damaged value. "recover" loses nothing, because the WAL has an intact copy.
        Assert.Equal((1, 0), (inspected.ExitCode, recovered.ExitCode));
        Assert.All(new[] { inspected.Error, recovered.Out }, text =>
        {
            Assert.Contains($"{value} is damaged", text, StringComparison.Ordinal);
            Assert.Contains("checksum mismatch in the value of key", text, StringComparison.Ordinal);
        });
        Assert.DoesNotContain("quorate reset", inspected.Error, StringComparison.Ordinal);
        Assert.Equal(before, await TestRun.OfAsync(["db", "inspect", n1]));

        // If a segment file's index is damaged, the command rebuilds the state from an older snapshot and the log.
        Assert.Equal((0, intact.Out), (older.ExitCode, older.Out));
        Assert.Contains(Path.GetFileName(index), older.Error, StringComparison.Ordinal);
        Assert.Matches(@"segments +\d+ with \d+ bytes of keys and values\n +warning +.*index", reset.Out);
    }

    [Fact]
    public async Task Backup_that_meets_a_damaged_value_fails_and_leaves_no_file()
    {
        await using var nodes = new StoredNodes(Fixture);
        Directory.Delete(nodes.PathOf("n1"), recursive: true);
        await TestRun.OfAsync(
        [
            "snapshot", "restore", nodes.PathOf("backup.db"), "--name", "n1", "--data-dir", nodes.PathOf("n1"),
            "--initial-advertise-peer-urls", StoredNodes.PeerUrl("n1"),
        ]);
        Damage(Path.Combine(nodes.PathOf("n1"), "snapshots"), "grüße"u8);
        await nodes.StartAsync("n1");
        var folder = Directory.CreateDirectory(nodes.PathOf("saved")).FullName;

        var run = await TestRun.OfAsync(
            ["snapshot", "save", Path.Combine(folder, "new.db"), "--endpoints", StoredNodes.ClientUrl("n1")]);

        Assert.Equal(5, run.ExitCode);
        Assert.Contains("damaged", run.Error, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(folder));
    }

    // Flips two bits, which cannot be corrected, in the newest segment that holds these bytes, and returns its path.
    private static string Damage(string folder, ReadOnlySpan<byte> content)
    {
        foreach (var path in Directory.GetFiles(folder, "*.seg").OrderDescending(StringComparer.Ordinal))
        {
            var bytes = File.ReadAllBytes(path);
            if (bytes.AsSpan().IndexOf(content) is >= 0 and var at)
            {
                bytes[at] ^= 3;
                File.WriteAllBytes(path, bytes);
                return path;
            }
        }

        throw new InvalidOperationException($"No segment in {folder} holds the content.");
    }
}
