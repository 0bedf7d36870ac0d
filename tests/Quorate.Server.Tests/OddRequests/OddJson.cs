using System.Text.Json.Nodes;

namespace Quorate.Server.Tests.OddRequests;

/// <summary>Writes JSON bodies, some with one value of the wrong type.</summary>
internal static class OddJson
{
    private const string Marker = "odd value";

    // Replacements for one value in a request body. None is a valid JSON string, because a node could treat a string as
    // a host name.
    private static readonly string[] Wrong =
    [
        "null", "true", "-0", "1.5", "1e400", "-9223372036854775809", "18446744073709551616", "[]", "[null]", "[[1]]",
        "{}", """{"\ud800":1}""", "\"\\ud800\"",
    ];

    public static string Write(JsonNode body, OddValues values)
    {
        JsonNode[] nodes = [.. Descendants(body)];
        if (nodes.Length == 0 || !values.Chance(0.15))
        {
            return body.ToJsonString();
        }

        values.Pick(nodes).ReplaceWith(Marker);
        return body.ToJsonString().Replace($"\"{Marker}\"", values.Pick(Wrong));
    }

    private static IEnumerable<JsonNode> Descendants(JsonNode node)
    {
        var children = node switch
        {
            JsonObject fields => fields.Select(static field => field.Value),
            JsonArray items => items,
            _ => [],
        };
        return children.OfType<JsonNode>().SelectMany(static child => Descendants(child).Prepend(child));
    }
}
