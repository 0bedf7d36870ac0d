using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Input;

/// <summary>The keys and files that scripts and the .NET configuration provider depend on.</summary>
public sealed class StableLayoutTests(RealNode node) : InputFixture(node)
{
    [Theory]
    [InlineData("a.json", """{"a.io/os":"x","m":{"0":1},"l":[null,"9"],"e":[]}""", "p/a.io/os=x|p/l/1=9|p/m/0=1")]
    [InlineData("a.yaml", "/api: [yes]\nn: ~\n80: '1.10'", "p//api/0=yes|p/80=1.10")]
    [InlineData("a.env", "Smtp__Host=x\nL__0=1", "p/L__0=1|p/Smtp__Host=x")]
    [InlineData("a.properties", "a.b[0]=x", "p/a.b[0]=x")]
    [InlineData("a.csv", "Value;note;KEY\n1;;a", "p/a=1")]
    public async Task Import_stores_these_keys_without_a_prompt(string name, string text, string expected)
    {
        var run = await TestRun.OfAsync(
            ["import", Save(name, text), "--prefix", "p/", "--endpoints", Endpoint], terminal: true, interactive: true);

        Assert.Equal((0, $"{Unchanged}|{expected}"), (run.ExitCode, await StoreAsync()));
    }

    [Fact]
    public async Task Import_without_prune_deletes_nothing()
    {
        await ImportAsync("""{"a":[1,2]}""");

        var run = await ImportAsync("""{"a":[1]}""");

        Assert.Equal((0, $"a/0=1|a/1=2|{Unchanged}"), (run.ExitCode, await StoreAsync()));
    }

    [Theory]
    [InlineData("env", "A='1'\nB=\"it's \\$x\"\nC='a\nb'\n")]
    [InlineData("properties", "A=1\nB=it's $x\nC=a\\nb\n")]
    [InlineData("yaml", "A: \"1\"\nB: \"it's $x\"\nC: \"a\\nb\"\n")]
    [InlineData("nested", "{\n  \"A\": \"1\",\n  \"B\": \"it's $x\",\n  \"C\": \"a\\nb\"\n}\n")]
    public async Task Export_without_other_flags_writes_this_text(string format, string expected)
    {
        await ImportAsync("""{"A":1,"B":"it's $x","C":"a\nb"}""", "--prefix=p/");

        var run = await RunAsync([], "export", "--prefix=p/", "--format", format);

        Assert.Equal((0, expected), (run.ExitCode, run.Out.ReplaceLineEndings("\n")));
    }

    [Theory]
    [InlineData("backup")]
    [InlineData("keys.bak")]
    [InlineData("keys.20260131")]
    [InlineData("tmp.Xk3bQ9zLp0")]
    public async Task Name_that_promises_no_format_gets_JSON_records(string name)
    {
        await RunAsync([], "export", $"~/{name}");

        Assert.StartsWith("[\n{\"key\"", File.ReadAllText(Path.Join(Home, name)));
    }
}
