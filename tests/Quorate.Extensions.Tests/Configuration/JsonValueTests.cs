using System.Text;
using Microsoft.Extensions.Configuration;
using Quorate.Extensions.Configuration;

namespace Quorate.Extensions.Tests.Configuration;

/// <summary>Compares the JSON parser with the framework's provider for appsettings.json.</summary>
public sealed class JsonValueTests
{
    [Theory]
    [InlineData("""{"List": [], "Object": {}, "Null": null, "Empty": ""}""")]
    [InlineData("""{"On": true, "Rate": 1.50e3, "A:B": "\u00e4", "": {"": 1}}""")]
    [InlineData("""/* comment */ [[], {}, [1, null,], {"A": [2]}]""")]
    [InlineData("""{"A": {"X": 1}, "a": {"Y": 2}}""")]
    [InlineData("[]")]
    [InlineData("{}")]
    [InlineData("null")]
    [InlineData("\"quoted\\n\"")]
    public void A_json_value_produces_the_same_settings_as_it_would_in_appsettings_json(string json)
    {
        var parsed = new ConfigurationBuilder().AddInMemoryCollection(ConfigurationValueParsers.Json("Key", json));

        Assert.Equal(ReadAsFile(json).AsEnumerable(), parsed.Build().AsEnumerable());
    }

    [Theory]
    [InlineData("""{"Port": 1, "port": 2}""")]
    [InlineData("""{"A:B": 1, "A": {"B": 2}}""")]
    [InlineData("// comment\n{\"Port\": ")]
    public void Json_that_would_be_invalid_in_appsettings_json_is_rejected(string json) => Assert.Throws(
        Record.Exception(() => ReadAsFile(json)).GetType(), () => ConfigurationValueParsers.Json("Key", json));

    [Theory]
    [InlineData("//host/share")]
    [InlineData("/*.txt")]
    [InlineData("\"Shop\" <shop@example.com>")]
    public void Text_that_is_not_json_is_kept_as_a_plain_string(string text) =>
        Assert.Equal(text, Assert.Single(ConfigurationValueParsers.Json("Key", text)).Value);

    private static IConfigurationRoot ReadAsFile(string json) => new ConfigurationBuilder()
        .AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes($"{{\"Key\": {json}}}"))).Build();
}
