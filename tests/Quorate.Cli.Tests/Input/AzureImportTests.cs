using System.Text.Json.Nodes;
using Microsoft.Extensions.Configuration;
using Microsoft.FeatureManagement;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Input;

/// <summary>Imports files in the shapes that Azure App Configuration's tools write.</summary>
public sealed class AzureImportTests(RealNode node) : InputFixture(node)
{
    private const string Secret = "application/vnd.microsoft.appconfig.keyvaultref+json;charset=utf-8";
    private const string Flag = "application/vnd.microsoft.appconfig.ff+json;charset=utf-8";

    private static readonly string Environments = KvSet(
        Item("Host", "prod", label: "prod"), Item("Host", "any"), Item("Port", "25"),
        Item("Host", "dev", label: "dev"));

    [Theory]
    [InlineData("""{"items":[{"key":"A:B","value":"1","label":null,"content_type":"","tags":{}}]}""")]
    [InlineData("""{"items":[{"key":"A:B","value":"1","label":"only"}]}""")]
    [InlineData("""{"etag":"x","items":[{"etag":"y","key":"A:B","label":null,"content_type":null,"value":"1"}]}""")]
    [InlineData("""[{"contentType":null,"etag":"y","key":"A:B","label":null,"locked":false,"tags":{},"value":"1"}]""")]
    [InlineData("""{"items":[{"key":"A:B","value":"1"}]}""", "--format=azure")]
    [InlineData("""{"items":[{"key":"Shop:A:B","value":"1","tags":{}}]}""", "--strip-prefix=Shop:")]
    public async Task Export_is_read_as_settings(string text, params string[] options)
    {
        await ShellAsync("put app/A/B 0");

        var run = await ImportAsync(text, ["--prefix=app", "--prune", .. options]);

        Assert.Equal(("", $"app/A/B=1|{Unchanged}"), (run.Error, await StoreAsync()));
    }

    [Theory]
    [InlineData("""{"items":[{"key":"a","label":"Home"}]}""", "items/0/key=a|items/0/label=Home")]
    [InlineData("""{"items":[{"key":"a","value":1,"tags":{}}],"b":2}""", "b=2|items/0/key=a|items/0/value=1")]
    [InlineData("""{"items":[{"key":"a","value":1,"tags":{}}]}""", "items/0/key=a|items/0/value=1", "--format=nested")]
    public async Task Other_lists_named_items_stay_nested(string text, string expected, params string[] options)
    {
        await ImportAsync(text, options);

        Assert.Equal($"{expected}|{Unchanged}", await StoreAsync());
    }

    [Theory]
    [InlineData("Host=prod|", "only other labels: no label (1); to use", "--label=prod")]
    [InlineData("Host=prod|Port=25|", "", "--label", "", "--label=prod")]
    [InlineData("Host=dev|Port=25|", "", @"--label=\0", "--label=prod", "--label=dev")]
    [InlineData("", "several labels: no label (2), \"dev\" (1), \"prod\" (1)")]
    [InlineData("", "no item has the label \"Prod\"", "--label", "", "--label=Prod")]
    [InlineData("", "--label needs a value", "--label", "--dry-run")]
    [InlineData("", "applies only to --format azure", "--label=prod", "--format=nested")]
    public async Task Labels_must_be_chosen_and_later_ones_override(
        string expected, string error, params string[] options)
    {
        var run = await ImportAsync(Environments, options);

        Assert.Contains(error, run.Error);
        Assert.Equal(expected + Unchanged, await StoreAsync());
    }

    [Fact]
    public async Task Key_with_a_mistyped_label_is_reported()
    {
        var text = KvSet(Item("A", "1", label: "prod"), Item("A", "2", label: "dev"), Item("B", "1", label: "Prod "));

        Assert.EndsWith("only other labels: \"Prod \" (1)\n", (await ImportAsync(text, "--label=prod")).Error);
    }

    [Fact]
    public async Task Shell_reads_the_same_format()
    {
        Save("azure.json", Environments);

        await ShellAsync("kvload --label prod ~/azure.json");

        Assert.Equal($"Host=prod|{Unchanged}", await StoreAsync());
    }

    [Fact]
    public async Task Key_Vault_references_are_listed_and_their_stored_secrets_are_not_pruned()
    {
        await ShellAsync("put app/Db/Password real; put app/Old 0");
        var text = KvSet(
            Item("A", "1"), Item("Db:Password", "for-development"), Item("Db:Password", "{}", Secret, "prod"),
            Item("Token", "{}", Secret));

        var run = await ImportAsync(text, "--prefix=app/", "--prune", "--label", "", "--label=prod");

        Assert.Contains("skipped the Key Vault reference \"Db/Password\"", run.Error);
        Assert.Contains("skipped the Key Vault reference \"Token\"", run.Error);
        Assert.Equal($"app/A=1|app/Db/Password=real|{Unchanged}", await StoreAsync());
    }

    [Fact]
    public async Task Only_values_with_a_JSON_content_type_are_split()
    {
        var text = KvSet(
            Item("A", """{"B:C":[1,"x"],"D":0}""", "application/json"), Item("A:D", "2", label: "prod"),
            Item("E", "\"quoted\"", "application/ld+json; charset=utf-8"), Item("F", "{broken", "application/json"),
            Item("G", "[1]"));

        await ImportAsync(text, "--label", "", "--label=prod");

        Assert.Equal($"A/B/C/0=1|A/B/C/1=x|A/D=2|E=quoted|F={{broken|G=[1]|{Unchanged}", await StoreAsync());
    }

    [Theory]
    [InlineData("", "it has no key/value pairs", "--label=prod")]
    [InlineData("""{"items":[{"key":"a","value":"1"}]}""", "use --format azure")]
    [InlineData("""{"items":[{"key":"a","value":"1","tags":{}}],"@nextLink":"/kv?after=a"}""", "is truncated")]
    [InlineData("""{"items":[{"key":"a","value":"1","tags":{}},{"key":"b","val""", "not valid JSON")]
    [InlineData("""{"items":[{"key":"a:b","value":"1","tags":{}},{"key":"a/b","value":"2"}]}""", "a different value")]
    [InlineData("""{"items":[{"key":".appconfig.featureflag/A","value":"on","tags":{}}]}""", "not a JSON object")]
    public async Task Doubtful_file_prunes_nothing(string text, string error, params string[] options)
    {
        var run = await ImportAsync(text, ["--prune", "--all", .. options]);

        Assert.Contains(error, run.Error);
        Assert.Equal(Unchanged, await StoreAsync());
    }

    [Fact]
    public async Task Feature_management_reads_the_imported_flags()
    {
        var text = KvSet(
            Item("Shop:Name", "x"),
            FlagItem("On", """ "enabled":true,"conditions":{"client_filters":[]}"""),
            FlagItem("shop/Off", """ "enabled":false,"conditions":{"client_filters":null}"""),
            FlagItem(
                "Some",
                """
                "enabled":true,"conditions":{"requirement_type":"All",
                "client_filters":[{"name":"Microsoft.Percentage","parameters":{"Value":25}}]}
                """),
            FlagItem(
                "Size",
                """
                "enabled":true,"variants":[{"name":"Big","configuration_value":{"Px":9}}],
                "allocation":{"default_when_enabled":"Big"}
                """));
        await ShellAsync("put FeatureManagement/On false");

        var run = await ImportAsync(text, "--strip-prefix=Shop:");
        var settings = (await StoreAsync()).Split('|').Select(pair => pair.Split('=', 2))
            .ToDictionary(pair => pair[0].Replace('/', ':'), string? (pair) => pair[1]);
        using var flags = new ConfigurationFeatureDefinitionProvider(
            new ConfigurationBuilder().AddInMemoryCollection(settings).Build());
        var features = new FeatureManager(flags);
        var some = await flags.GetFeatureDefinitionAsync("Some");

        Assert.Equal("", run.Error);
        Assert.Equal(["On", "Size", "Some", "shop/Off"], await NamesAsync());
        Assert.Equal((true, false), (await features.IsEnabledAsync("On"), await features.IsEnabledAsync("shop/Off")));
        Assert.Equal((RequirementType.All, "25"), (some.RequirementType, some.EnabledFor.Single().Parameters["Value"]));
        Assert.Equal("9", (await features.GetVariantAsync("Size")).Configuration["Px"]);

        ValueTask<List<string>> NamesAsync() =>
            features.GetFeatureNamesAsync().Distinct().Order(StringComparer.Ordinal).ToListAsync();
    }

    private static string KvSet(params JsonNode[] items) => $"{new JsonObject { ["items"] = new JsonArray(items) }}";

    private static JsonObject FlagItem(string id, string fields) =>
        Item($".appconfig.featureflag/{id}", $$"""{"id":"{{id}}",{{fields}}}""", Flag);

    private static JsonObject Item(string key, string value, string type = "", string? label = null) => new()
    {
        ["key"] = key,
        ["value"] = value,
        ["label"] = label,
        ["content_type"] = type,
        ["tags"] = new JsonObject(),
    };
}
