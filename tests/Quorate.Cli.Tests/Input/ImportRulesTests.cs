using Quorate.Cli.Ctl.Dumps;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Input;

/// <summary>The keys that an import leaves alone, and the resources that it needs.</summary>
public sealed class ImportRulesTests(RealNode node) : InputFixture(node)
{
    [Theory]
    [InlineData("app/a,1", "app", "", "app-b/x=0|app/a=1")]
    [InlineData("app:a,1", "app", "", "app-b/x=0|app/x=0|app:a=1")]
    [InlineData("app-a,1", "app-", "", "app-a=1|app/x=0")]
    [InlineData("app/a,1\napple,1", "app", "would delete \"app-b/x\"", "app-b/x=0|app/x=0")]
    [InlineData("host,1", "app", "becomes \"apphost\"", "app-b/x=0|app/x=0")]
    [InlineData("apple,1", "app", "", "apple=1", "--all")]
    [InlineData("a,1\nab,1", "app/", "", "app-b/x=0|app/ab=1|app/x=0", "--exclude=app/x", "--exclude-key=app/a")]
    [InlineData("a,1\nab,1", "app/", "", "app-b/x=0", "--exclude=app/a")]
    [InlineData("a,1", "app/", "is outside", "app-b/x=0|app/x=0", "--exclude=x")]
    [InlineData("a,1", "", "exclu", "app-b/x=0|app/x=0", "--all", "--exclude", "--dry-run")]
    public async Task Prune_leaves_neighbors_and_excluded_keys_alone(
        string rows, string prefix, string error, string expected, params string[] options)
    {
        await ShellAsync("put app/x 0; put app-b/x 0");

        var run = await ImportAsync($"key,value\n{rows}", ["--prune", "--prefix", prefix, .. options]);

        Assert.Contains(error, run.Error);
        Assert.Equal((error == "", $"{expected}|{Unchanged}"), (run.ExitCode == 0, await StoreAsync()));
    }

    [Theory]
    [InlineData("a/changed=0|a/new=1|a/pruned=0|a/same=0", "a/new=1", 3)]
    [InlineData("a/changed=1|a/new=1|a/same=0", "a/changed=1|a/new=1|a/same=0", 0, "--include-leased")]
    public async Task Leased_keys_are_skipped_and_listed_unless_included(
        string imported, string afterRevoke, int skipped, params string[] options)
    {
        var lease = await LeaseAsync("a/changed", "a/pruned", "a/same");

        var run = await ImportAsync("""{"changed":1,"new":1,"same":0}""", ["--prefix=a", "--prune", .. options]);

        Assert.Equal(($"{imported}|{Unchanged}", skipped), (await StoreAsync(), run.Out.AsSpan().Count("is skipped")));
        await RunAsync([], "lease", "revoke", lease);
        Assert.Equal($"{afterRevoke}|{Unchanged}", await StoreAsync());
    }

    [Theory]
    [InlineData("", "export")]
    [InlineData("", "export", "--format=jsonl", "--text")]
    [InlineData("", "export", "--format=yaml", "--skip-leased")]
    [InlineData("|lock=0", "export", "--format=consul")]
    [InlineData("", "get", "", "--prefix", "--json")]
    [InlineData("|lock=0", "export", "--format=yaml")]
    public async Task Import_revives_an_exported_lock_only_after_a_warning(string revived, params string[] words)
    {
        var lease = await LeaseAsync("lock");
        var export = await RunAsync([], words);
        await RunAsync([], "lease", "revoke", lease);

        var run = await ImportAsync(export.Out);

        Assert.Equal(("", Unchanged + revived), (run.Error, await StoreAsync()));
        Assert.Equal(revived != "", export.Error.Contains("\"lock\""));
        Assert.Equal(revived == "" && !words.Contains("--skip-leased"), run.Out.Contains("\"lock\""));
    }

    [Fact]
    [Trait("Tier", "Extended")]
    public async Task Import_outlasts_a_busy_lock_and_notices_a_key_that_gets_a_lease()
    {
        // The comments make the file large enough to report progress, which happens between each plan and its commit.
        var path = Save("a.env", string.Concat(Enumerable.Repeat($"#{new string('-', 999)}\n", 1100)) + "x=1");
        await ShellAsync("put a/old 0");
        var attempts = 0;
        using var error = new ProgressHook(() => LeaseAsync(++attempts == 4 ? "a/old" : "a/lock").Wait());
        var context = CliContext.OfThisProcess() with
        {
            Out = TextWriter.Null,
            Error = error,
            OutputIsTerminal = false,
        };

        var exitCode = await Task.Run(
            () => QuorateCommand.Run(["import", path, "--prefix=a", "--prune", "--endpoints", Endpoint], context));

        Assert.Equal((0, $"a/lock=0|a/old=0|a/x=1|{Unchanged}"), (exitCode, await StoreAsync()));
    }

    [Theory]
    [InlineData(10, "missing")]
    [InlineData(5 << 20, "missing")]
    [InlineData(5 << 20, "")]
    public async Task Pipe_is_copied_with_or_without_a_temporary_directory(int length, string directory)
    {
        var (bytes, read) = (new byte[length], new MemoryStream());
        new Random(1).NextBytes(bytes);

        await using var copy = await PipeCopy.CreateAsync(
            new MemoryStream(bytes), Path.Join(Home, directory), memoryBytesMax: 8 << 20, default);
        copy.Position = 0;
        await copy.CopyToAsync(read);

        Assert.True(bytes.AsSpan().SequenceEqual(read.ToArray()));
        Assert.Equal(directory == "", copy is FileStream);
    }

    [Fact]
    public async Task Pipe_that_fits_nowhere_names_the_variable_to_set()
    {
        var fault = await Assert.ThrowsAsync<CommandException>(() => PipeCopy.CreateAsync(
            new MemoryStream(new byte[6 << 20]), Path.Join(Home, "missing"), memoryBytesMax: 5 << 20, default));

        Assert.Contains("TMPDIR", fault.Message);
    }

    [Theory]
    [InlineData("a.yaml", ": ")]
    [InlineData("a.env", "=")]
    [InlineData("a.properties", "=")]
    [Trait("Tier", "Nightly")]
    public async Task Settings_file_as_large_as_the_heap_is_streamed(string name, string separator)
    {
        var path = Path.Join(Home, name);
        File.WriteAllLines(path, Enumerable.Range(0, 1024).Select(i => $"k{i}{separator}{new string('v', 24 * 1024)}"));

        // The heap limit is hexadecimal (24 MiB).
        using var process = Processes.QuorateProcess.StartWith(
            [("DOTNET_GCHeapHardLimit", "1800000")], "import", path, "--dry-run", "--json", "--endpoints", Endpoint);
        await process.AwaitExitAsync();

        Assert.Contains("\"added\":1024", process.Output);
    }

    private async Task<string> LeaseAsync(params string[] keys)
    {
        var lease = (await RunAsync([], "lease", "grant", "600")).Out.Split(' ')[1];
        foreach (var key in keys)
        {
            Assert.Equal("", (await RunAsync([], "put", key, "0", "--lease", lease, "--command-timeout=1m")).Error);
        }

        return lease;
    }

    private sealed class ProgressHook(Action onImporting) : StringWriter
    {
        public override void WriteLine(string? value)
        {
            if (value?.StartsWith("importing", StringComparison.Ordinal) == true)
            {
                onImporting();
            }
        }
    }
}
