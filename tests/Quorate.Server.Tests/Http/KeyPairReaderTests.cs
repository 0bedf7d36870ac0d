using System.Text;
using Quorate.Server.Api.Http;

namespace Quorate.Server.Tests.Http;

public sealed class KeyPairReaderTests
{
    [Theory]
    [InlineData("{\"a\":\"1\"}", "a=1")]
    [InlineData(" {\"a\" : \"1\" , \"b\":\"\"}\n", "a=1 b=")]
    [InlineData("{\"\\u0061\\n\":\"\\\"\\u00e9\\ud83d\\ude00\"}", "a\n=\"é😀")]
    [InlineData("{\"a\":\"1\",\"A\":\"2\"}", "a=1 A=2")]
    public void Pairs_come_in_the_order_of_the_body(string body, string expected)
    {
        var pairs = new List<KeyPair>();

        Assert.Null(KeyPairReader.Read(Encoding.UTF8.GetBytes(body), base64: false, pairs));

        var shown = pairs.Select(pair => $"{Text(pair.Key)}={Text(pair.Value)}");
        Assert.Equal(expected, string.Join(' ', shown));
    }

    [Fact]
    public void Values_can_be_base64()
    {
        var pairs = new List<KeyPair>();

        Assert.Null(KeyPairReader.Read("{\"a\":\"AP8=\",\"b\":\"\\u0041A==\"}"u8.ToArray(), base64: true, pairs));

        Assert.Equal([0, 255], pairs[0].Value.ToArray());
        Assert.Equal([0], pairs[1].Value.ToArray());
    }

    [Theory]
    [InlineData("", "the body is empty; it must be a JSON object such as {\"key\":\"value\"}")]
    [InlineData("[]", "the body must be a JSON object such as {\"key\":\"value\"}, not an array")]
    [InlineData("\"a\"", "the body must be a JSON object such as {\"key\":\"value\"}, not a string")]
    [InlineData("{}", "the body contains no keys")]
    [InlineData("{\"a\":1}", "the value of \"a\" at line 1, column 6 must be a string, not a number")]
    [InlineData("{\"a\":null}", "the value of \"a\" at line 1, column 6 must be a string, not null")]
    [InlineData("{\"a\":true}", "the value of \"a\" at line 1, column 6 must be a string, not true or false")]
    [InlineData("{\"a\":{\"b\":\"c\"}}", "the value of \"a\" at line 1, column 6 must be a string, not an object")]
    [InlineData("{\"a\":[\"b\"]}", "the value of \"a\" at line 1, column 6 must be a string, not an array")]
    [InlineData("{\"\":\"b\"}", "the key at line 1, column 2 is empty")]
    [InlineData("{\"a\":\"1\",\"b\":\"2\",\"\\u0061\":\"3\"}", "duplicate key \"a\" in the body")]
    [InlineData(
        "{\"a\":\"\\ud800\"}",
        "the value of \"a\" at line 1, column 6 is not valid UTF-8; send bytes with ?encoding=base64")]
    [InlineData(
        "{\"\\udc00\":\"\"}", "the key at line 1, column 2 is not valid UTF-8; pass binary keys as ?key=<base64url>")]
    public void Errors_include_their_position(string body, string fault) =>
        Assert.Equal(fault, KeyPairReader.Read(Encoding.UTF8.GetBytes(body), base64: false, []));

    [Theory]
    [InlineData("{\"a\":\"b\"", "unexpected end of input: a { or [ is not closed (line 1, column 9)")]
    [InlineData("{\"a\":\"b", "a string is missing its closing \" (line 1, column 8)")]
    [InlineData("{\"a\"}", "unexpected } (line 1, column 5)")]
    [InlineData("{\n\"ä\":\n'b'}", "names and strings need double quotes, not single quotes (line 3, column 1)")]
    [InlineData("{\"ä\":\"b\",}", "trailing comma before } (line 1, column 10)")]
    [InlineData("{\"a\":\"b\"}x", "unexpected x after the end of the JSON value (line 1, column 10)")]
    [InlineData("{\"a\":\"b\"}{}", "unexpected { after the end of the JSON value (line 1, column 10)")]
    [InlineData("hello", "unexpected hello; names and strings need double quotes (line 1, column 1)")]
    [InlineData("'{a:b}'", "names and strings need double quotes, not single quotes (line 1, column 1)")]
    [InlineData("{a:b}", "unexpected a; names and strings need double quotes (line 1, column 2)")]
    [InlineData(
        "{\"a\":\"1\",\"b\":none}", "unexpected none; names and strings need double quotes (line 1, column 14)")]
    [InlineData("{\"a\":\"\\x\"}", "a backslash in a string must be escaped as \\\\ (line 1, column 8)")]
    [InlineData(
        "{\"a\":\"b\nc\"}", "a line break or tab in a string must be escaped as \\n or \\t (line 1, column 8)")]
    [InlineData(" \n", "no JSON object found (line 2, column 1)")]
    [InlineData("/*", "unexpected / (line 1, column 1)")]
    public void Invalid_json_is_explained_with_its_position(string body, string fault) => Assert.Equal(
        $"the body is not valid JSON: {fault}",
        KeyPairReader.Read(Encoding.UTF8.GetBytes(body), base64: false, []));

    [Fact]
    public void Invalid_utf8_is_rejected()
    {
        byte[] body = [.. "{\"a\":\""u8, 0xff, .. "\"}"u8];

        var fault = KeyPairReader.Read(body, base64: false, []);

        Assert.NotNull(fault);
    }

    [Theory]
    [InlineData("{\"a\":\"A\"}")]
    [InlineData("{\"a\":\"AP8\"}")]
    [InlineData("{\"a\":\"A_8=\"}")]
    public void Invalid_base64_returns_an_error_with_the_key_and_position(string body) => Assert.Equal(
        "the value of \"a\" at line 1, column 6 is not base64",
        KeyPairReader.Read(Encoding.UTF8.GetBytes(body), base64: true, []));

    [Fact]
    public void A_body_truncated_anywhere_returns_an_error_without_throwing()
    {
        var whole = "{\"a\\u0062\":\"\\ud83d\\ude00é\",\"c\":\"AP8=\"}"u8.ToArray();

        for (var cut = 0; cut < whole.Length; cut++)
        {
            Assert.NotNull(KeyPairReader.Read(whole.AsMemory(0, cut), base64: false, []));
        }
    }

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);
}
