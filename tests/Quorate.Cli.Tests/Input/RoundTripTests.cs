using System.Diagnostics;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Quorate.Cli.Tests.Fakes;
using Quorate.TestKit;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Quorate.Cli.Tests.Input;

/// <summary>Seeded documents with awkward names and values come back the same, or with a warning.</summary>
public sealed class RoundTripTests(RealNode node) : InputFixture(node)
{
    private const int Seeds = 60;

    private static readonly JsonSerializerOptions Relaxed =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private static readonly string[] Names =
        ["a", "b", "c", "d", "e", "f", "0", "1", "", "a/b", "a.io/os", "/", "x y", "on", "null", "ö", "a:b", "#", "-"];

    private static readonly string[] Literals = ["0", "9216", "-1", "1.10", "1e3", "12345678901234567890", "true"];

    private static readonly string[] Parts =
        [.. "a0'\"\\$`# \n\r\t:=,;-ö\u00a0\u2028".Select(one => $"{one}"), "${a}", "\\n", "null", "yes", "~"];

    [Theory]
    [InlineData("nested")]
    [InlineData("yaml")]
    [Trait("Tier", "System")]
    public async Task Document_returns_exactly_with_like_and_otherwise_the_same_or_with_a_warning(string format)
    {
        var (imported, silent) = (0, 0);
        for (var seed = 0; seed < Seeds; seed++)
        {
            // JSON is also YAML. The last setting keeps the document from being empty.
            var document = NewObject(new Random(seed), depth: 0);
            document["z"] = "z";
            var path = Save("original", document.ToJsonString(Relaxed));
            string[] flags = [$"--prefix={seed}/", "--format", format];
            var import = await RunAsync([], ["import", path, .. flags]);
            if (import.Error.Contains("already has a different value"))
            {
                continue;
            }

            var like = await RunAsync([], ["export", "--like", path, .. flags]);
            var guess = await RunAsync([], ["export", $"--typed={seed % 2 == 0}", .. flags]);

            Assert.Equal((seed, "", document.ToJsonString()), (seed, like.Error, Parse(like.Out)!.ToJsonString()));
            var hasWarned = (import.Error + guess.Error).Contains("warning: ");
            Assert.True(JsonNode.DeepEquals(document, Parse(guess.Out)) || hasWarned, $"seed {seed}: {guess.Out}");
            (imported, silent) = (imported + 1, silent + (hasWarned ? 0 : 1));
        }

        Assert.True(imported > Seeds * 0.9 && silent > Seeds * 0.1, $"{imported} imported, {silent} without a warning");

        JsonNode? Parse(string text)
        {
            if (format == "nested")
            {
                return JsonNode.Parse(text);
            }

            var yaml = new YamlStream();
            yaml.Load(new StringReader(text));
            return ToJson(yaml.Documents[0].RootNode);
        }
    }

    [Theory]
    [InlineData("--format=csv")]
    [InlineData("--format=properties")]
    [InlineData("--format=env")]
    [InlineData("--dialect=compose")]
    [InlineData("--dialect=docker")]
    [InlineData("--dialect=node")]
    [InlineData("--dialect=python")]
    [InlineData("--dialect=shell")]
    public async Task Flat_file_returns_its_values_or_names_the_one_that_it_cannot_hold(string syntax)
    {
        var random = new Random(1);
        var isEnv = syntax is not ("--format=csv" or "--format=properties");
        var values = Enumerable.Range(0, 150).ToDictionary(
            i => isEnv ? $"K{i}" : $"K{i}{random.GetItems(Names, 1)[0]}", _ => NewText(random));
        await ImportAsync(JsonSerializer.Serialize(values), "--prefix=p/");

        TestRun export;
        while ((export = await RunAsync([], "export", "--prefix=p/", syntax)).ExitCode != 0)
        {
            var name = export.Error.Split('"')[1];
            Assert.Equal(("", true), (export.Out, export.Error.Contains("has no syntax") && values.Remove(name)));
            await RunAsync([], "del", $"p/{name}");
        }

        var path = Save("file", export.Out);
        var import = await RunAsync([], "import", path, "--prefix=p/", syntax, "--prune", "--dry-run");
        string[] like = syntax == "--format=csv" ? [] : ["--like", path];

        Assert.Equal($"Dry run: 0 to add, 0 to change, 0 to delete, {values.Count} unchanged\n", import.Out);
        Assert.Equal(export.Out, (await RunAsync([], ["export", "--prefix=p/", syntax, .. like])).Out);
        Assert.InRange(values.Count, 100, 150);
    }

    [FactNeeding(Needs.Unix, "bash")]
    public async Task Bash_reads_the_stored_values()
    {
        var random = new Random(2);
        var values = Enumerable.Range(0, 300).ToDictionary(i => $"K{i}", _ => NewText(random));
        await ImportAsync(JsonSerializer.Serialize(values), "--prefix=p/");
        await RunAsync([], "export", "~/a.env", "--prefix=p/", "--dialect=shell");

        var script = $". ./a.env; printf '%s|' {string.Join(' ', values.Keys.Select(name => $"\"${name}\""))}";
        using var bash = Process.Start(new ProcessStartInfo("bash", ["-c", script])
        {
            WorkingDirectory = Home,
            RedirectStandardOutput = true,
        })!;

        Assert.Equal($"{string.Join('|', values.Values)}|", await bash.StandardOutput.ReadToEndAsync());
    }

    private static string NewText(Random random) => string.Concat(random.GetItems(Parts, random.Next(5)));

    private static JsonObject NewObject(Random random, int depth) => new(
        random.GetItems(Names, random.Next(depth == 0 ? 1 : 0, 4)).Distinct()
            .Select(name => KeyValuePair.Create(name, NewNode(random, depth + 1))));

    private static JsonNode? NewNode(Random random, int depth) => random.Next(depth < 4 ? 12 : 8) switch
    {
        0 => null,
        1 => JsonNode.Parse(random.GetItems(Literals, 1)[0]),
        2 => random.GetItems(Literals, 1)[0],
        < 8 => NewText(random),
        < 10 => NewObject(random, depth),
        _ => new JsonArray([.. Enumerable.Range(0, random.Next(4)).Select(_ => NewNode(random, depth + 1))]),
    };

    // The documents have only quoted strings, so any other value that has no quotes must be a JSON literal.
    private static JsonNode? ToJson(YamlNode node) => node switch
    {
        YamlMappingNode map => new JsonObject(
            map.Children.Select(entry => KeyValuePair.Create($"{entry.Key}", ToJson(entry.Value)))),
        YamlSequenceNode list => new JsonArray([.. list.Children.Select(ToJson)]),
        YamlScalarNode { Style: ScalarStyle.Plain } => JsonNode.Parse($"{node}"),
        _ => $"{node}",
    };
}
