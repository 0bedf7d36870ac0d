using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Input;

public sealed class DirectoryImportTests(RealNode node) : InputFixture(node)
{
    private string Source => Path.Combine(Home, "source");

    [Fact]
    public async Task Import_makes_a_folder_equal_to_the_directory_and_reports_drift()
    {
        await ShellAsync("put app/old 0; put app/local/x 0; put app-b/x 0");
        Write("a.json", "{}", "app/.hidden", "1", "empty", "", ".git/config", "x", "sub/.git", "x", "local/y", "1");
        string[] import = ["import", Source, "--prefix=app", "--prune", "--exclude=app/local/"];

        var drifted = await RunAsync([], [.. import, "--dry-run", "--exit-code"]);
        var rejected = await RunAsync([], [.. import, "--exit-code"]);
        var imported = await RunAsync([], import);
        var equal = await RunAsync([], [.. import, "--dry-run", "--exit-code"]);

        Assert.Equal((4, 2, 0), (drifted.ExitCode, rejected.ExitCode, equal.ExitCode));
        Assert.Equal("Imported: 3 added, 0 changed, 1 deleted, 0 unchanged (one transaction)\n", imported.Out);
        Assert.Equal(
            $"app-b/x=0|app/a.json={{}}|app/app/.hidden=1|app/empty=|app/local/x=0|{Unchanged}", await StoreAsync());
    }

    [Theory]
    [InlineData("1", 0)]
    [InlineData("2", 4)]
    [InlineData("2", 4, "--json")]
    public async Task Diff_reports_differences_as_an_exit_code_only_on_request(
        string other, int code, params string[] options)
    {
        await ShellAsync($"put a/x 1; put b/x {other}");

        Assert.Equal(code, (await RunAsync([], ["diff", "a/", "b/", "--exit-code", .. options])).ExitCode);
        Assert.Equal(0, (await RunAsync([], ["diff", "a/", "b/", .. options])).ExitCode);
    }

    [Theory]
    [InlineData(".git/config", 1, "it has no files")]
    [InlineData("big", 8 << 20, "\"big\" exceeds the limit")]
    [InlineData("a", 1, "omit the format options", "--format=env")]
    public async Task Unusable_directory_prunes_nothing(string name, int length, string error, params string[] options)
    {
        Write(name, new string('x', length));

        var run = await RunAsync([], ["import", Source, "--prune", "--all", .. options]);

        Assert.Contains(error, run.Error);
        Assert.Equal(Unchanged, await StoreAsync());
    }

    [FactNeeding(Needs.Unix)]
    public async Task Mounted_ConfigMap_has_each_file_once()
    {
        Write("..2026_01_01/nginx.conf", "1", "..2026_01_01/sub/b", "2", "..2025_old/nginx.conf", "0");
        Link("..data", "..2026_01_01");
        Link("nginx.conf", "..data/nginx.conf");
        Link("sub", "..data/sub");

        await RunAsync([], "import", Source, "--prefix=c/");

        Assert.Equal($"c/nginx.conf=1|c/sub/b=2|{Unchanged}", await StoreAsync());
    }

    [TheoryNeeding(Needs.Unix)]
    [InlineData("../source-secrets/key", "leads out of the directory")]
    [InlineData("../source-secrets", "leads out of the directory")]
    [InlineData("sub/up/../source-secrets/key", "leads out of the directory")]
    [InlineData("/", "leads out of the directory")]
    [InlineData(".git/config", "leads into .git")]
    [InlineData("missing", "has no target")]
    [InlineData(".", "forms a loop")]
    [InlineData("link", "is a loop of links")]
    public async Task Link_is_followed_only_within_the_directory(string target, string error)
    {
        Write("sub/a", "1", ".git/config", "token", "../source-secrets/key", "secret");
        Link("inner", "sub/a");
        Link("sub/up", "..");
        Link("link", target);
        string[] import = ["import", Source, "--prefix=c/", "--exclude=c/sub/up"];

        var rejected = await RunAsync([], import);
        Assert.Equal(Unchanged, await StoreAsync());
        await RunAsync([], [.. import, "--exclude=c/link"]);

        Assert.Contains(error, rejected.Error);
        Assert.Equal($"c/inner=1|c/sub/a=1|{Unchanged}", await StoreAsync());
    }

    private void Link(string name, string target) => File.CreateSymbolicLink(Path.Combine(Source, name), target);

    private void Write(params string[] namesAndTexts)
    {
        foreach (var file in namesAndTexts.Chunk(2))
        {
            var path = Path.GetFullPath(Path.Combine(Source, file[0]));
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, file[1]);
        }
    }
}
