using System.Text;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Input;

/// <summary><c>quorate import</c> and <c>quorate export</c>.</summary>
public sealed class ImportTests(RealNode node) : InputFixture(node)
{
    private const string Record = """{"key":"YQ==","value":"MQ=="}""";

    [Theory]
    [InlineData("// c\n{\"a\":{\"b\":[1.10,{\"c\":true}],/**/\"n\":null,},}", "a/b/0=1.10|a/b/1/c=true")]
    [InlineData("""{"header":{"title":"x"},"Key":"secret"}""", "Key=secret|header/title=x")]
    [InlineData("# c\na: &x\n  b: 007\nc:\n  <<: *x\n  d: [no]\n", "a/b=007|c/b=007|c/d/0=no")]
    [InlineData("# c\nexport A=x y # c\nB = 'a\\n#'\nC=\"\\\"ö\"\nD=#f=\nE= # c\n", "A=x y|B=a\\n#|C=\"ö|D=#f=|E=")]
    [InlineData("""[{"key":"data","flags":0.0,"value":"MQ=="},{"Key":"d/","Flags":null,"Value":null}]""", "d/=|data=1")]
    [InlineData("""{"revision":8,"kvs":[{"key":"a","value":"1"}],"more":false}""", "a=1")]
    [InlineData($$"""{"revision":8,"kvs":[{{Record}}],"more":false}""", "a=1")]
    [InlineData("""{"key":"a","value":"1","modRevision":2,"version":1,"revision":2,"level":"default"}""", "a=1")]
    [InlineData("""[{"key":"city","value":"Bonn"},{"key":"a","value":1}]""", "a=1|city=Bonn")]
    [InlineData(
        $$$"""
        {"Header":{"revision":2},"Events":[{"kv":{"key":"YQ=="}},{"kv":{"key":"Yg==","value":"MQ=="}}]}
        {"Header":{"revision":3},"Events":[{"kv":{{{Record}}} },{"type":1,"kv":{"key":"Yg=="}}],"Created":false}
        """,
        "a=1")]
    public async Task Import_detects_the_format_of_its_input(string text, string expected)
    {
        var run = await ImportAsync(text);

        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Equal($"{expected}|{Unchanged}", await StoreAsync());
    }

    [Theory]
    [InlineData("""{"key":"name","value":"John","owner":"x"}""", "but also \"owner\"")]
    [InlineData("""{"key":"a","value":"b","version":2}""", "but also \"version\"")]
    [InlineData($$"""{"header":{"revision":2},"kvs":[{{Record}}],"more":true}""", "truncated")]
    [InlineData($$"""{"count":"2","header":{"revision":"2"},"kvs":[{{Record}}]}""", "truncated")]
    [InlineData($$"""{"header":{"revision":2},"prev_kvs":[{{Record}}]}""", "only the previous values")]
    [InlineData("""{"header":{"revision":2},"kvs":[{"key":"YQ=="}]}""", "--keys-only")]
    [InlineData("""{"revision":2,"kvs":[{"key":"name","value":"John"}]}""", "--text or --base64")]
    [InlineData("""{"code":"no_leader","message":"x","retryable":true}""", "looks like an error")]
    [InlineData($"[\n{Record}", "not valid JSON")]
    [InlineData("Error: context deadline exceeded\n", "--format yaml")]
    [InlineData("a: 1\nb: !vault x\n", "line 2: the tag !vault")]
    [InlineData("A=1\nB=\"x\nC=3\n", "line 2: expected NAME=value")]
    public async Task Import_and_kvload_reject_an_ambiguous_or_incomplete_file_without_writing(
        string text, string error)
    {
        Save("dump", Encoding.UTF8.GetBytes(text));

        TestRun[] runs = [await ImportAsync(text, "--prune", "--all"), await ShellAsync("kvload -R ~/dump")];

        Assert.All(runs, run => Assert.Contains(error, run.Error));
        Assert.Equal((1, 1, Unchanged), (runs[0].ExitCode, runs[1].ExitCode, await StoreAsync()));
    }

    [Theory]
    [InlineData("""[{"key":"city","value":"Bonn"}]""", "--text or --base64")]
    [InlineData("""[{"key":"a","value":"MQ=="}]""", "--format consul")]
    [InlineData("""[{"key":"a","value":"1","note":"x"}]""", "\"note\" would be lost")]
    [InlineData("A=1\nA=2", "line 2: the key \"A\" already has a different value on line 1")]
    [InlineData("key,value\np/a,1\nb,2", "only some of its keys", "--prefix", "p/")]
    [InlineData("A=1", "add --all", "--prune", "--prefix", "")]
    [InlineData("A=1", "--prefix", "--prefix", "--dry-run")]
    [InlineData("```json\n{}\n```", "Markdown code fence")]
    [InlineData("", "no key/value pairs")]
    public async Task Import_rejects_ambiguous_input(string text, string error, params string[] options)
    {
        var run = await ImportAsync(text, options);

        Assert.Contains(error, run.Error);
        Assert.Equal((true, Unchanged), (run.ExitCode > 0, await StoreAsync()));
    }

    [Fact]
    public async Task Kvload_decodes_the_base64_values_of_a_Consul_export_even_with_the_text_flag()
    {
        Save("dump", [.. """[{"key":"a/b","flags":0,"value":"NTQzMg==","x":{"y":[]}}]"""u8]);

        var run = await ShellAsync("kvload -R --text ~/dump");

        Assert.Equal("a/b=5432", await StoreAsync());
        Assert.Contains("fields other than the key and the value are ignored", run.Error);
    }

    [Theory]
    [InlineData("", "get", "keep")]
    [InlineData("", "del", "keep", "--prev-kv")]
    [InlineData("", "put", "keep", "other", "--prev-kv")]
    [InlineData("\nget keep\nput a 1\ndel b\n\n", "txn")]
    public async Task Import_accepts_the_json_output_of_other_commands(string input, params string[] words)
    {
        var printed = await RunAsync(Encoding.UTF8.GetBytes(input), [.. words, "--json"]);
        await ShellAsync("del -range \"\"");

        Assert.Equal(("", Unchanged), ((await ImportAsync(printed.Out)).Error, await StoreAsync()));
    }

    [Fact]
    public async Task Import_flattens_nested_json_into_the_same_keys_as_dotnet_configuration()
    {
        const string Json = """{"Log":{"Level":{"A.B":"Warn"}},"Hosts":[["a"],{"Port":1e3}],"X:Y":"","No":{}}""";
        var expected = new ConfigurationBuilder().AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(Json))).Build();

        await ImportAsync(Json, "--prune", "--all");

        Assert.Equal(
            expected.AsEnumerable().Where(one => one.Value is not null).Select(one => $"{one.Key}={one.Value}").Order(),
            (await StoreAsync()).Replace('/', ':').Split('|').Order());
    }

    [Fact]
    public async Task Import_with_prune_previews_and_applies_changes_only_under_the_given_prefix()
    {
        const string Json = """{"a":"\u001b","b":2,"c":3}""";
        await ShellAsync("put app/b 1; put app/c 3; put app/d 4; put apple 5");
        var before = await StoreAsync();

        var dry = await ImportAsync(Json, "--prefix", "app", "--prune", "--dry-run");
        Assert.Equal(before, await StoreAsync());
        var run = await ImportAsync(Json, "--prefix", "app", "--prune", "--json");

        Assert.Equal(
            """
            Plan: 1 to delete, 1 to change, 1 to add (compared with revision N)
            - "app/d" = "4"
            ~ "app/b" = "1" -> "2"
            + "app/a" = "\x1b"
            Dry run: 1 to add, 1 to change, 1 to delete, 1 unchanged (one transaction)

            """,
            Regex.Replace(dry.Out, @"revision \d+", "revision N"));
        Assert.Equal("""{"added":1,"changed":1,"deleted":1,"unchanged":1,"atomic":true}""", run.Out.Trim());
        Assert.Equal("app/a=\e|app/b=2|app/c=3|apple=5|keep=me", await StoreAsync());
    }

    [Theory]
    [InlineData("json")]
    [InlineData("jsonl", "--text")]
    [InlineData("consul")]
    [InlineData("csv")]
    [InlineData("xml")]
    [InlineData("nested")]
    [InlineData("yaml")]
    [InlineData("env")]
    [InlineData("properties")]
    [InlineData("nested", "--typed")]
    [InlineData("yaml", "--typed")]
    public async Task Importing_an_exported_file_finds_every_key_unchanged(string format, params string[] options)
    {
        var random = new Random(1);
        string[] parts = [.. "//01a'\"\\$`# \n\r\t:~ö\u00a0\u2028\ufeff".Select(one => $"{one}"), "<<", "null"];
        var pairs = Enumerable.Range(0, 300).Select(i => (format == "env" ? $"K{i}" : Word(), Word()))
            .DistinctBy(pair => pair.Item1).Where(pair => !IsFolder(pair)).ToDictionary();
        await ImportAsync(System.Text.Json.JsonSerializer.Serialize(pairs), "--prefix", "p/");

        var export = await RunAsync([], ["export", $"~/out.{format}", "--prefix=p/", "--format", format, .. options]);
        var run = await RunAsync([], "import", $"~/out.{format}", "--prefix=p/", "--prune", "--dry-run");

        Assert.Equal(
            $"Dry run: 0 to add, 0 to change, 0 to delete, {pairs.Count} unchanged\n",
            Regex.Replace(export.Error + run.Error, "warning: .*(--like|--dialect).*\n", "") + run.Out);

        string Word() => string.Concat(random.GetItems(parts, random.Next(5)));

        bool IsFolder((string Name, string Value) pair) =>
            format is "nested" or "yaml" or "properties" && pair is ("" or [.., '/'], "");
    }

    [Fact]
    public async Task Binary_keys_can_be_copied_to_another_prefix_but_not_exported_as_yaml()
    {
        await ShellAsync("put \"a/\\xff\" \"\\x00\"");

        await ImportAsync((await RunAsync([], "export", "--prefix=a/")).Out, "--strip-prefix=a/", "--prefix=b/");

        Assert.Equal("\"\\x00\"\n", (await ShellAsync("get \"b/\\xff\"")).Out);
        Assert.Contains("is binary", (await RunAsync([], "export", "~/out.yaml")).Error);
        Assert.Empty(Directory.GetFiles(Home, "out*"));
    }

    [Fact]
    public async Task File_is_imported_in_one_transaction_if_it_fits_and_in_batches_otherwise()
    {
        var before = await RevisionAsync();
        await ImportAsync(Env("A", 140));
        Save("dump", Encoding.UTF8.GetBytes(Env("B", 140)));
        await ShellAsync("kvload ~/dump");
        var rejected = await ImportAsync(Env("C", 200), "--atomic");
        Assert.Equal(before + 2, await RevisionAsync());

        var run = await ImportAsync(Env("C", 200), "--format=env", "--prune", "--all");

        Assert.Contains("does not fit into one transaction", rejected.Error);
        Assert.Contains("importing: ", run.Error);
        Assert.Equal(Env("C", 200).Replace('\n', '|'), await StoreAsync());

        static string Env(string name, int keys) =>
            string.Join('\n', Enumerable.Range(100, keys).Select(i => $"{name}{i}={new string('v', 10_000)}"));

        async Task<long> RevisionAsync() => (long)System.Text.Json.Nodes.JsonNode.Parse(
            (await RunAsync([], "get", "x", "--json")).Out)!["header"]!["revision"]!;
    }

    [Fact]
    public async Task After_concurrent_imports_with_prune_the_store_matches_exactly_one_input_file()
    {
        string[] files = [.. Enumerable.Range(0, 8).Select(i => $"A={i % 2}\nB{i}=1")];

        var runs = await Task.WhenAll(files.Select(file => ImportAsync(file, "--format=env", "--prune", "--all")));

        Assert.All(runs, run => Assert.Equal("", run.Error));
        Assert.Contains((await StoreAsync()).Replace('|', '\n'), files);
    }
}
