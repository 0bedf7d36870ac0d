using Quorate.Cli.Tests.Fakes;
using Quorate.Storage;

namespace Quorate.Cli.Tests.Offline;

public sealed class ResetCommandTests : IDisposable
{
    private const string Question = "Type the name of the member (n1) to confirm: ";
    private readonly MadeDirectory _made = new();

    [Fact]
    public async Task Reset_describes_the_member_and_proceeds_when_the_user_types_its_name()
    {
        var path = _made.Make(1, commit: 2, 2, 2, 3);
        var before = MadeDirectory.IdentityOf(path);

        var run = await RunAsync(path, "n1\n");

        Assert.Equal(("", 0), (run.Error, run.ExitCode));
        Assert.Equal(
            [
                $"{path} is the data directory of \"n1\" (n1) of cluster 00000000000000040000000000000002:",
                "  size       73728 bytes",
                "  log        4 entries, up to 4 of term 3",
                "  snapshots  none",
                "  members    \"n1\", \"n2\", \"n3\"",
                "All of this will be deleted. The node gets a new identity and belongs to no cluster.",
                "Its cluster will count this member as down until you remove or replace it there.",
                "Continue only if that cluster has a quorum without it, or a backup has this data.",
                $"{Question}done: \"n1\" (no cluster). Start the node with its usual flags; it waits until it is "
                    + "added to a cluster.",
            ],
            run.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        var after = MadeDirectory.IdentityOf(path);
        Assert.True(after.IsUnconfigured);
        Assert.Equal("n1", after.Name);
        Assert.NotEqual(before.Directory, after.Directory);
        Assert.NotEqual(before.Member, after.Member);
        Assert.Equal(["identity", "lock", "snapshots-2", "wal-2"], new RealFileSystem().List(path));
    }

    [Theory]
    [InlineData("n2\n")]
    [InlineData("yes\n")]
    [InlineData("\n")]
    [InlineData("")]
    public async Task Reset_changes_nothing_if_the_confirmation_is_not_the_member_name(string typed)
    {
        var path = _made.Make(1, commit: 1, 2);
        var before = MadeDirectory.IdentityOf(path);

        var run = await RunAsync(path, typed);

        Assert.Equal(("error: nothing was changed: the name does not match\n", 1), (run.Error, run.ExitCode));
        Assert.Equal(before, MadeDirectory.IdentityOf(path));
    }

    [Fact]
    public async Task Without_a_terminal_the_yes_flag_is_required()
    {
        var path = _made.Make(1, commit: 1, 2);

        var refused = await TestRun.OfAsync(["reset", "--data-dir", path], input: "n1\n"u8.ToArray());

        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("in a script, add --yes", refused.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(Question, refused.Out, StringComparison.Ordinal);
        Assert.False(MadeDirectory.IdentityOf(path).IsUnconfigured);

        var done = await TestRun.OfAsync(["reset", "--data-dir", path, "--yes"]);

        Assert.Equal(("", 0), (done.Error, done.ExitCode));
        Assert.True(MadeDirectory.IdentityOf(path).IsUnconfigured);
    }

    [Fact]
    public async Task Directory_of_a_running_node_is_rejected_and_the_error_names_its_process()
    {
        var path = _made.Make(1, commit: 1, 2);
        using var held = DataDirectory.Open(new RealFileSystem(), path);

        var run = await TestRun.OfAsync(["reset", "--data-dir", path, "--yes"]);

        Assert.Equal(1, run.ExitCode);
        var owner = OperatingSystem.IsLinux() ? $"process {Environment.ProcessId} " : "another process";
        Assert.StartsWith($"error: {path} is in use by {owner}", run.Error);
        Assert.EndsWith(": stop the node first\n", run.Error);
    }

    [Fact]
    public async Task Damaged_log_is_reported_and_does_not_prevent_a_reset()
    {
        var path = _made.Make(1, commit: 1, 2);
        File.WriteAllBytes(Path.Combine(path, "wal", "slots"), new byte[1024]);

        var run = await TestRun.OfAsync(["reset", "--data-dir", path, "--yes"]);

        Assert.Equal(0, run.ExitCode);
        Assert.Contains("  contents   cannot be read: ", run.Out, StringComparison.Ordinal);
        Assert.True(MadeDirectory.IdentityOf(path).IsUnconfigured);
    }

    [Fact]
    public async Task Unusable_directory_is_rejected_with_advice()
    {
        var nothing = _made.PathOf("nothing");
        await Refused(nothing, $"{nothing} is not a data directory");

        Directory.CreateDirectory(nothing);
        await Refused(nothing, $"{nothing} is not a data directory: it has no file named identity");
        Assert.Empty(Directory.EnumerateFileSystemEntries(nothing));

        var path = _made.Make(1, commit: 1, 2);
        var identity = Path.Combine(path, "identity");
        var bytes = File.ReadAllBytes(identity);
        var second = bytes.Length / 2;
        bytes[8] = bytes[second + 8] = 9;
        File.WriteAllBytes(identity, bytes);
        await Refused(path, "has directory format 9, but this version reads format 5: upgrade Quorate");

        bytes[8] = bytes[second + 8] = 3;
        bytes[20] = bytes[second + 20] ^= 1;
        File.WriteAllBytes(identity, bytes);
        await Refused(path, $"{identity} is damaged", "add this node back as a new member");

        File.Delete(identity);
        await Refused(path, "the file is missing, but wal is not empty", "add this node back as a new member");
    }

    [Fact]
    public async Task Data_directory_argument_is_required()
    {
        var run = await TestRun.OfAsync(["reset", "--yes"]);

        Assert.Equal(2, run.ExitCode);
        Assert.Contains("--data-dir", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Second_reset_generates_another_directory_id()
    {
        var path = _made.Make(1, commit: 1, 2);
        await TestRun.OfAsync(["reset", "--data-dir", path, "--yes"]);
        var before = MadeDirectory.IdentityOf(path);

        var run = await TestRun.OfAsync(["reset", "--data-dir", path, "--yes"]);

        Assert.Contains("the data directory of \"n1\" (no cluster)", run.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("one short", run.Out, StringComparison.Ordinal);
        Assert.NotEqual(before.Directory, MadeDirectory.IdentityOf(path).Directory);
    }

    public void Dispose() => _made.Dispose();

    private static Task<TestRun> RunAsync(string path, string typed) => TestRun.OfAsync(
        ["reset", "--data-dir", path], input: System.Text.Encoding.UTF8.GetBytes(typed), interactive: true);

    private static async Task Refused(string path, params string[] expected)
    {
        var run = await TestRun.OfAsync(["reset", "--data-dir", path, "--yes"]);
        Assert.Equal(1, run.ExitCode);
        Assert.StartsWith("error: ", run.Error);
        Assert.All(expected, text => Assert.Contains(text, run.Error, StringComparison.Ordinal));
    }
}
