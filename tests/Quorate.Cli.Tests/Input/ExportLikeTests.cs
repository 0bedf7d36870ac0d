using System.Text;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Input;

/// <summary><c>export --like</c>, and the warnings of an export that has to guess.</summary>
public sealed class ExportLikeTests(RealNode node) : InputFixture(node)
{
    [Theory]
    [InlineData("""{"z":1,"a":"2","b":true}""", "put p/z 3; put p/a 4; put p/b false", """{"z":3,"a":"4","b":false}""")]
    [InlineData("""{"a":1,"b":{"c":2},"d":[3],"e":{}}""", "del p/b/c; del p/d/0", """{"a":1,"d":[],"e":{}}""", "d/0")]
    [InlineData("""{"a":[{"b":1,"c":{}},{"b":2,"c":{}}]}""", "del p/a/1/b", """{"a":[{"b":1,"c":{}}]}""", "left out")]
    [InlineData("""{"a":[{"b":1,"c":null}]}""", "put p/a/1/b 2", """{"a":[{"b":1,"c":null},{"b":2}]}""")]
    [InlineData("""{"a":{"b/c":1},"a/b":{"d":2}}""", "put p/a/b/e x", """{"a":{"b/c":1},"a/b":{"d":2,"e":"x"}}""")]
    [InlineData("""{"a":null,"b":[],"c":1}""", "put p/a/x y; put p/b/0 z", """{"a":{"x":"y"},"b":["z"],"c":1}""")]
    [InlineData("""{"a.io/b":"x"}""", "put p/a.io/c y", """{"a.io/b":"x","a.io/c":"y"}""", "keep a slash")]
    [InlineData("""{"a":1}""", "put p/b 2", """{"a":1,"b":"2"}""", "another type: \"b\"")]
    [InlineData("""{"a":1}""", "put p/a auto", """{"a":"auto"}""", "no longer fit")]
    [InlineData("""{"a":1}""", "put p/a 1.10", """{"a":1.10}""", "may respell")]
    [InlineData("""{"a":1}""", "put p/a/b x", """{"a":1,"a/b":"x"}""", "keep a slash")]
    [InlineData("""{"a":[{"b":{},"n":1}]}""", "put p/a/0/c x", """{"a":[{"b":{},"n":1,"c":"x"}]}""", "\"a/0/b\"")]
    [InlineData("""{"a":null,"b":1}""", "put p/c x", """{"a":null,"b":1,"c":"x"}""", "beside new settings: \"a\"")]
    [InlineData("""{"a":[1,2]}""", "del p/a/0", """{"a":[2]}""", "move up")]
    [InlineData("""{"a":["x"]}""", "put p/a/b y", """{"a":{"0":"x","b":"y"}}""", "no longer fit")]
    public async Task Values_come_from_the_store_and_their_form_from_the_file(
        string original, string edits, string expected, string? warning = null)
    {
        var run = await EditAsync("a.json", original, edits);

        Assert.Equal(expected, string.Concat(run.Out.Split()));
        Assert.True(warning is null ? run.Error is "" : run.Error.Contains(warning), run.Error);
    }

    [Theory]
    [InlineData("a.yaml", "on: yes\n80: 1.10\nm: 0644\nd: 2020-01-02\nf: !!float 1\n\"1\": \"2\"\ns: |\n  a\n  b\n")]
    [InlineData("a.env", "# c\r\nexport A=${B}/x # d\r\n\r\nC=\"1\r\n2\"\r\n")]
    [InlineData("a.properties", "! c\nb : \\u00e9 é\\\n   x\na\n")]
    public async Task Unchanged_settings_keep_their_spelling(string name, string original)
    {
        var run = await EditAsync(name, original, "get keep");

        Assert.Equal(("", original.ReplaceLineEndings()), (run.Error, run.Out.ReplaceLineEndings()));
    }

    [Theory]
    [InlineData("a.yaml", "b: !!str 1\nc: no", "put p/b 2; put p/c true", "b: \"2\"\nc: true\n")]
    [InlineData("a.yaml", "a: &x {b: 1}\nc: {<<: *x}", "put p/c/b 2", "a:\n  b: 1\nc:\n  b: 2\n")]
    [InlineData("a.yaml", "a: x\n---\na: 2", "put p/a 3", "a: 3\n", "--document=2")]
    [InlineData("a.env", "# c\nexport A='1\n'", "put p/A 2; put p/C 3", "# c\nexport A=2\nexport C=3\n")]
    [InlineData(
        "a.env", "A__B=\"1\"\n", "put p/A/C 'x y'", "A__B=\"1\"\nA__C=x y\n", "--dialect=docker", "--separator=__")]
    [InlineData("a.properties", "a=1\\", "put p/b 2", "a=1\\\n\nb=2\n")]
    [InlineData("a.properties", "a=1\n#---\na=2\n", "put p/b 3", "a=1\nb=3\n#---\na=2\n", "--document=1")]
    public async Task Edits_are_merged_into_the_file(
        string name, string original, string edits, string expected, params string[] options)
    {
        var run = await EditAsync(name, original, edits, options);

        Assert.Equal(("", expected), (run.Error, run.Out.ReplaceLineEndings("\n")));
    }

    [Theory]
    [InlineData("a.yaml", "a: http", "put p/a 9090", "a: \"9090\"\n", "stay strings")]
    [InlineData("a.env", "A=\"$HOME/a\"", "put p/A '$HOME/b'", "A='$HOME/b'\n", "no longer expanded")]
    [InlineData("a.env", "A=~/a", "put p/A '~/b'", "A='~/b'\n", "no longer expanded")]
    public async Task Quotes_that_change_a_meaning_are_reported(
        string name, string original, string edits, string expected, string warning)
    {
        var run = await EditAsync(name, original, edits, name == "a.env" ? ["--dialect=shell"] : []);

        Assert.Equal(expected, run.Out.ReplaceLineEndings("\n"));
        Assert.Contains(warning, run.Error);
    }

    [Fact]
    public async Task File_is_not_replaced_if_it_would_lose_most_of_its_settings()
    {
        var path = Save("a.env", "keep=1\nA=2\nB=3\n");

        var run = await RunAsync([], "export", "~/a.env", "--like", path);

        Assert.Contains("would lose 2 of its 3 settings", run.Error);
        Assert.Equal("keep=1\nA=2\nB=3\n", File.ReadAllText(path));
    }

    [Fact]
    public async Task Entry_that_is_not_stored_is_left_out_with_a_warning()
    {
        var run = await EditAsync("a.env", "A='1\n'\n# c\nB=2\n", "del p/A");

        Assert.Equal("# c\nB=2\n", run.Out);
        Assert.Contains("are left out: \"A\"", run.Error);
    }

    [Theory]
    [InlineData("a.properties", "# é\r\na=é\r\nb=1\r\n", "# é\r\na=é\r\nb=2\r\n", "")]
    [InlineData("a.json", "{\"b\":1} // c", "{\n  \"b\": 2\n}\n", "warning: the comments of the replaced file")]
    public async Task File_can_be_its_own_model(string name, string original, string expected, string warning)
    {
        var path = Save(name, Encoding.Latin1.GetBytes(original));
        await RunAsync([], "import", path, "--prefix=p/");
        await ShellAsync("put p/b 2");

        var run = await RunAsync([], "export", path, "--like", path, "--prefix=p/");

        Assert.Equal(expected, File.ReadAllText(path, Encoding.Latin1));
        Assert.Equal(warning, run.Error.Split(" are not kept")[0]);
    }

    [Theory]
    [InlineData("a.yaml", "other: 1", "none of its settings is stored")]
    [InlineData("a.yaml", "", "it is empty")]
    [InlineData("a.yaml", "keep: [", "not valid YAML")]
    [InlineData("a.yaml", "keep: 1\n---\nkeep: 2", "--document")]
    [InlineData("a.csv", "key,value\nkeep,1", "it is not nested JSON")]
    [InlineData("a.env", "keep=1", "would get the format env")]
    public async Task Unsuitable_file_is_rejected(string name, string text, string error)
    {
        var run = await RunAsync([], "export", "~/out.yaml", "--like", Save(name, text));

        Assert.Contains(error, run.Error);
        Assert.Equal((true, false), (run.ExitCode > 0, File.Exists(Path.Join(Home, "out.yaml"))));
    }

    [Theory]
    [InlineData("a: '9216'", "may have been strings: \"a\"; add --like", "--typed")]
    [InlineData("a: 1.10", "may have had another type: \"a\"", "--typed")]
    [InlineData("a: yes", "may have had another type: \"a\"")]
    [InlineData("80: x", "names are written as strings")]
    [InlineData("a: {kubernetes.io/os: x}", "part of a name: \"a/kubernetes.io/os\"")]
    [InlineData("application/json: x", "part of a name")]
    [InlineData("/api: x", "part of a name")]
    [InlineData("a: [null, x]", "not as a list: \"a/\"")]
    [InlineData("a: [1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1]", "\"a/9\" and 1 more")]
    [InlineData("a: [1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1]", "\"a/10\";", "-o", "wide")]
    [InlineData("a: 1", "{\"warnings\":[\"values", "--json")]
    [InlineData("\"\\e[2J\": 1", "\"\\x1b[2J\"")]
    public async Task Export_names_its_guesses(string yaml, string warning, params string[] options)
    {
        await ImportAsync(yaml, "--format=yaml", "--prefix=p/");

        var run = await RunAsync([], ["export", "--prefix=p/", "--format=yaml", .. options]);

        Assert.Contains(warning, run.Error);
        Assert.Equal(0, run.ExitCode);
    }

    private async Task<TestRun> EditAsync(string name, string original, string edits, params string[] options)
    {
        Assert.Equal(0, (await RunAsync([], ["import", Save(name, original), "--prefix=p/", .. options])).ExitCode);
        Assert.Equal("", (await ShellAsync(edits)).Error);
        return await RunAsync([], ["export", "--prefix=p/", "--like", $"~/{name}", .. options]);
    }
}
