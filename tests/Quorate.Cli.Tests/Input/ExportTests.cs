using Microsoft.Extensions.Configuration;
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
                string[] dialect = extension == "env" ? ["--dialect=shell"] : [];
                var run = await RunAsync([], ["export", $"~/a.{extension}", "--prefix", prefix, .. dialect]);
                Assert.Equal("", run.Error);
            }
        }
    }

    [Fact]
    public async Task Export_warns_if_its_prefix_selects_a_neighboring_folder()
    {
        await ShellAsync("put app/a 1; put app-billing/b 2");

        Assert.Contains("also selects \"app-billing/b\"", (await RunAsync([], "export", "--prefix=app")).Error);
        Assert.Equal("", (await RunAsync([], "export", "--prefix=app/")).Error);
    }

    [Theory]
    [InlineData("a.txt")]
    [InlineData("a.json.new")]
    [InlineData("a.json.TKgQr8")]
    public async Task Extension_that_names_no_format_gets_a_dump(string name)
    {
        var run = await RunAsync([], "export", $"~/{name}");

        Assert.Equal((0, '['), (run.ExitCode, File.ReadAllText(Path.Join(Home, name))[0]));
    }

    [Theory]
    [InlineData("a.toml", "cannot write .toml files")]
    [InlineData("a.INI", "cannot write .INI files")]
    [InlineData("a.yaml", "would get the format env", "--dialect=docker")]
    [InlineData("a.yaml", "--separator applies only", "--separator=__")]
    [InlineData("a.yaml", "--document applies only", "--document=1")]
    public async Task Export_rejects_a_name_or_flag_that_does_not_suit_the_format(
        string name, string error, params string[] options)
    {
        var run = await RunAsync([], ["export", $"~/{name}", .. options]);

        Assert.Contains(error, run.Error);
        Assert.Equal((true, 0), (run.ExitCode > 0, Directory.GetFiles(Home).Length));
    }

    [Theory]
    [InlineData("""{"A":" \"x\" #'"}""", "A= \"x\" #'\n", null, "--dialect=docker")]
    [InlineData("""{"A":"1","B":"a\nb"}""", "", "value of \"B\", which has a line break", "--dialect=docker")]
    [InlineData("""{"A":"$x","B":"'$x\\"}""", "A='$x'\nB=\"'\\$x\\\\\"\n", null, "--dialect=compose")]
    [InlineData("""{"A":"C:\\","B":"'$\\n"}""", "A=C:\\\nB=\"'$\\\\n\"\n", null, "--dialect=python")]
    [InlineData("""{"A":"${B}"}""", "A='${B}'\n", "interpolate=False", "--dialect=python")]
    [InlineData("""{"A":"'\\n","B":"'`"}""", "A=`'\\n`\nB=\"'`\"\n", null, "--dialect=node")]
    [InlineData("""{"A":"it's"}""", "A='it'\\''s'\n", null, "--dialect=shell")]
    [InlineData("""{"A":"${B}"}""", "A='${B}'\n", "will not be expanded: \"A\"", "--dialect=compose")]
    [InlineData("""{"A":"1"}""", "A='1'\n", "`docker run --env-file` does not remove")]
    [InlineData("""{"A":"\\\\host"}""", "A='\\\\host'\n", "differently: \"A\"")]
    [InlineData("""{"Smtp":{"Host":"x"}}""", "", "add --separator __")]
    [InlineData("""{"Log":{"A.B":["x"]}}""", "Log__A.B__0=x\n", null, "--separator=__", "--dialect=docker")]
    [InlineData("""{"A:B":"x"}""", "A__B=x\n", "under other keys", "--separator=__", "--dialect=docker")]
    [InlineData("""{"A__B":"x","A":{"B":"y"}}""", "", "would both be written", "--separator=__")]
    public async Task Env_file_is_written_for_its_program(
        string settings, string expected, string? message, params string[] options)
    {
        await ImportAsync(settings, "--prefix=p/");

        var run = await RunAsync([], ["export", "--prefix=p/", "--format=env", .. options]);

        Assert.Equal((expected, expected is ""), (run.Out, run.ExitCode > 0));
        Assert.True(message is null ? run.Error is "" : run.Error.Contains(message), run.Error);
    }

    [Fact]
    public async Task Dotnet_reads_the_same_settings_from_exported_variables_as_from_the_file()
    {
        const string Json = """{"Smtp":{"Hosts":["a","b"]},"Log":{"A.B":"Warn"},"X:Y":1}""";
        var (path, unique) = (Save("appsettings.json", Json), $"Q{Guid.NewGuid():N}_");
        await RunAsync([], "import", path, "--prefix=p/");

        var run = await RunAsync([], "export", "--prefix=p/", "--dialect=docker", "--separator=__");
        var variables = run.Out.Split('\n')[..^1].Select(line => line.Split('=', 2)).ToList();
        variables.ForEach(pair => Environment.SetEnvironmentVariable(unique + pair[0], pair[1]));
        var read = new ConfigurationBuilder().AddEnvironmentVariables(unique).Build();
        variables.ForEach(pair => Environment.SetEnvironmentVariable(unique + pair[0], null));

        Assert.Equal(new ConfigurationBuilder().AddJsonFile(path).Build().AsEnumerable(), read.AsEnumerable());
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
