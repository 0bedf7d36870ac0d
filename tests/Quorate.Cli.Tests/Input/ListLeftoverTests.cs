using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Input;

/// <summary>An import names the list items that stay in the store although the file no longer has them.</summary>
public sealed class ListLeftoverTests(RealNode node) : InputFixture(node)
{
    [Theory]
    [InlineData("nested", """{"a":[1,2,3],"b":1}""", """{"a":[1,2]}""", "\"p/a/2\"")]
    [InlineData(
        "nested", """{"a":[{"n":1,"admin":1},{"n":2}]}""", """{"a":[{"n":2}]}""", "\"p/a/0/admin\", \"p/a/1/n\"")]
    [InlineData("nested", """{"a":[1],"b":1}""", """{"a":[],"b":1}""", "\"p/a/0\"")]
    [InlineData("nested", """{"a":[1,2]}""", """{"a":[null,2]}""", "\"p/a/0\"")]
    [InlineData("nested", "[1,2]", "[1]", "\"p/1\"")]
    [InlineData("yaml", "a:\n- 1\nb: 1", "a:\nb: 1", "\"p/a/0\"")]
    [InlineData("env", "A__0=1\nA__1=2", "A__0=1", "\"p/A__1\"")]
    [InlineData("properties", "a[0].n=1\na[1].n=2", "a[0].n=1", "\"p/a[1].n\"")]
    [InlineData("yaml", "a: [1, 2, 3]", "a: [1]", "\"p/a/2\"", "--exclude-key=p/a/1", "--dry-run")]
    [InlineData("yaml", "a: [1, 2]", "a: [1]", null, "--prune")]
    [InlineData("yaml", "a: {0: 1, 2x: 2, b: 3}\nab: [1, 2]", "a: [1]", null)]
    [InlineData("yaml", "a: {1: x, 2: y}", "a: {1: x}", null)]
    public async Task Import_names_the_keys_that_remain_in_a_list(
        string format, string before, string after, string? left, params string[] options)
    {
        await ImportAsync(before, "--prefix=p/", "--format", format);

        var run = await ImportAsync(after, ["--prefix=p/", "--format", format, .. options]);

        Assert.Equal((0, left), (run.ExitCode, run.Error.Split("file lacks: ").ElementAtOrDefault(1)?.Split(';')[0]));
    }

    [Fact]
    public async Task Leftovers_of_many_lists_are_in_the_JSON_output()
    {
        var lists = string.Concat(Enumerable.Range(0, 200).Select(i => $"l{i}: [a]\n"));
        await ShellAsync("put l0/1 x; put l99/10 x; put l5/other x");

        var run = await ImportAsync(lists, "--json");

        Assert.Equal(("", 2), (run.Error, run.Out.AsSpan().Count("stored list keeps")));
    }
}
