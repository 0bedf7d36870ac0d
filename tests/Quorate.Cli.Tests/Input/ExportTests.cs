using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Input;

/// <summary>What <c>quorate export</c> writes, and which files it replaces.</summary>
public sealed class ExportTests(RealNode node) : InputFixture(node)
{
    [Theory]
    [InlineData("config.json", """{"a":{"b":1}}""", "--format nested")]
    [InlineData("consul.json", """[{"key":"a","flags":0,"value":"MQ=="}]""", "--format consul")]
    [InlineData("users.json", """[{"name":"a"}]""", "another file")]
    [InlineData("pom.xml", "<project/>", "another file")]
    [InlineData("users.csv", "name,age\na,1", "another file")]
    [InlineData("config.toml", "[a]\nb = 1", "another file")]
    [InlineData("application.yml", "a: 1\n---\na: 2", "several documents")]
    [InlineData("values.yaml", "a: 1", "check --prefix", "--prefix=typo")]
    [InlineData("a.env", "A=1", "--typed applies only", "--typed")]
    public async Task Export_keeps_a_file_that_it_would_ruin(
        string name, string text, string error, params string[] options)
    {
        var path = Save(name, text);

        var run = await RunAsync([], ["export", path, .. options]);

        Assert.Contains(error, run.Error);
        Assert.Equal((true, text), (run.ExitCode > 0, File.ReadAllText(path)));
        Assert.Equal(0, (await RunAsync([], "export", path, "--format=json")).ExitCode);
    }

    [Fact]
    public async Task Export_replaces_its_own_files()
    {
        foreach (var extension in "json jsonl csv xml yaml env properties dump".Split(' '))
        {
            foreach (var prefix in (string[])["none", "", ""])
            {
                Assert.Equal("", (await RunAsync([], "export", $"~/a.{extension}", "--prefix", prefix)).Error);
            }
        }
    }

    [Fact]
    public async Task Appsettings_stays_a_settings_object()
    {
        var path = Save("appsettings.Test.json", """{"a":1}""");

        await RunAsync([], "export", path);
        var saved = await ShellAsync("kvsave ~/appsettings.Test.json");

        Assert.Equal((1, "{\n  \"keep\": \"me\"\n}\n"), (saved.ExitCode, File.ReadAllText(path)));
    }

    [Fact]
    public async Task Typed_export_unquotes_only_values_that_a_parser_keeps()
    {
        const string Items = """false,true,0,-12,0.5,"007","1.10","1e3","-0","no","null","","1234567890123456",8""";
        await ImportAsync($$"""{"a":[{{Items}}]}""", "--prefix=p");

        var json = await RunAsync([], "export", "--prefix=p", "--format=nested", "--typed");
        var yaml = await RunAsync([], "export", "--prefix=p", "--format=yaml", "--typed");

        Assert.Equal($$"""{"a":[{{Items}}]}""", string.Concat(json.Out.Split()));
        Assert.Equal($"a:\n- {Items.Replace(",", "\n- ")}\n", yaml.Out.ReplaceLineEndings("\n"));
        Assert.Contains("\"false\"", (await RunAsync([], "export", "--prefix=p", "--format=yaml")).Out);
    }
}
