using System.Text;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Input;

/// <summary>Tests the file formats that <c>kvload</c> reads and <c>kvsave</c> writes.</summary>
public sealed class DumpInputTests(RealNode node) : InputFixture(node)
{
    private const string Plain = "{\"key\":\"name\",\"value\":\"John\"}\n{\"key\":\"port\",\"value\":\"8080\"}\n";
    private const string City = "\"key\": \"Y2l0eQ==\",\n  \"value\": \"S8O2bG4=\"";

    [Theory]
    [InlineData("{\"city\":\"Köln\",\n\"n\":1}\n")]
    [InlineData($"{{\n  {City}\n}}\n{{\n  \"key\": \"bg==\",\n  \"value\": \"MQ==\"\n}}\n")]
    [InlineData($"[{{{City}}},\n{{\"Key\":\"bg==\",\"Value\":\"MQ==\",\"Version\":1}}]\n")]
    [InlineData(
        $"{{\"header\":{{\"cluster_id\":5844017305253678527,\"revision\":285}},\"kvs\":[{{{City},\"version\":1}},"
        + "{\"key\":\"bg==\",\"mod_revision\":285,\"value\":\"MQ==\"}],\"count\":2}\n")]
    [InlineData(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<entries><entry><key>63697479</key><value>4bc3b66c6e</value>"
        + "</entry>\n<entry><key>6e</key><value>31</value></entry></entries>\n")]
    [InlineData("key,value\ncity,Köln\n,\nn,1\n")]
    [InlineData("sep=;\n\"Value\";\"Key\";note;\n\"Köln\";city;\"a;\nb\";\n1;n\n")]
    [InlineData("key, value\ncity, \"Köln\" \nn, 1 \n")]
    public async Task Every_format_is_read_regardless_of_encoding_and_line_endings(string text)
    {
        foreach (var (name, bytes) in SavedText.Variants(text))
        {
            Save("dump", bytes);

            var run = await ShellAsync("put city old; kvload -R ~/dump");

            Assert.Equal((name, "", "city=Köln|n=1"), (name, run.Error, await StoreAsync()));
        }
    }

    [Theory]
    [InlineData("\n", "no key/value pairs")]
    [InlineData("[]", "no key/value pairs")]
    [InlineData("<entries/>", "no key/value pairs")]
    [InlineData("{\"header\":{\"revision\":1}}", "no key/value pairs")]
    [InlineData("key,value\n", "no key/value pairs")]
    [InlineData("{\"key\":\"hello\",\"value\":\"\"}", "line 1: \"key\" is not base64; if the file holds plain text")]
    [InlineData("{\"key\":\"YQ==\",\"val\":\"MQ==\"}", "line 1 is not a record")]
    [InlineData("{\"id\":1}\n{\"id\":2}\n", "line 1 is not a record")]
    [InlineData("{\"key\":\"YQ==\",\n\"value\":{\"b\":2}}", "line 2: \"value\" is not base64")]
    [InlineData("{\"a\":\"1\",\n\"city\":\"Köln\"}", "line 2 is not valid UTF-8")]
    [InlineData("key,value\na,1\ncity,Köln\n", "line 3 is not valid UTF-8")]
    [InlineData("a,1\nb,2\n", "the header key,value")]
    [InlineData("key,value\na,1,5\n", "line 2: the row has 3 columns")]
    [InlineData("key,value\na,\"1\nb,2\n", "line 2: a quoted cell has no closing quote")]
    public async Task Kvload_rejects_an_invalid_file_without_changing_the_store(string text, string error)
    {
        Save("dump", SavedText.Legacy(text));

        var run = await ShellAsync("kvload -R ~/dump");

        Assert.Contains(error, run.Error);
        Assert.Equal((1, Unchanged), (run.ExitCode, await StoreAsync()));
    }

    [Fact]
    public async Task Loading_plain_text_without_the_text_flag_warns_and_suggests_the_flag()
    {
        Save("plain.jsonl", Encoding.UTF8.GetBytes(Plain));

        var asBase64 = await ShellAsync("kvload ~/plain.jsonl; get \"\\x9d\\xa9\\x9e\"");
        var asText = await ShellAsync("kvload -R --text ~/plain.jsonl; kvsave --text ~/out.jsonl");

        Assert.Matches("^warning: .*`kvload --text`", asBase64.Error);
        Assert.EndsWith("\"&\\x88g\"\n", asBase64.Out);
        Assert.Equal(("", "name=John|port=8080"), (asText.Error, await StoreAsync()));
        Assert.Equal(Plain, await File.ReadAllTextAsync(Path.Combine(Home, "out.jsonl")));
    }

    [Fact]
    public async Task Kvload_reads_every_pair_of_a_large_json_object()
    {
        var pairs = Enumerable.Range(1000, 300).Select(i => $"\"{i}\":\"{new string('ä', 400)}\"");
        Save("dump", Encoding.UTF8.GetBytes($"{{{string.Join(',', pairs)},\"key\":\"v\"}}"));

        var run = await ShellAsync("kvload ~/dump; get 1299; get key");

        Assert.Equal($"Read 301 key/value pairs from \"~/dump\"\n\"{new string('ä', 400)}\"\n\"v\"\n", run.Out);
    }

    [Fact]
    public async Task Csv_export_escapes_cells_that_a_spreadsheet_would_run_as_formulas()
    {
        await ShellAsync("put =a '@SUM(1,2)'; put b -5; put c 'x;=1'; put d 'say \"ö\"'; kvsave ~/dump.CSV");

        Assert.Equal(
            "\ufeffkey,value,encoding\r\n'=a,\"'@SUM(1,2)\",\r\nb,-5,\r\nYw==,eDs9MQ==,base64\r\n"
            + "d,\"say \"\"ö\"\"\",\r\nkeep,me,\r\n",
            Encoding.UTF8.GetString(await File.ReadAllBytesAsync(Path.Combine(Home, "dump.CSV"))));
    }

    [Theory]
    [InlineData("~/dump.csv", "")]
    [InlineData("~/dump.jsonl", "--text")]
    public async Task Any_bytes_are_read_back_exactly(string file, string option)
    {
        string[] parts =
            ["'", "=", "-", "1", " ", "\\\"", ",", ";", "\\n", "\\r", "\\t", "\\xf8", "\\ufeff", "\\uffff"];
        string[] words = [.. parts, .. parts.SelectMany(first => parts.Select(second => first + second)), "'''+1"];
        var puts = words.Select(word => $"put \"{word}\" \"\"; put \"k{word}\" \"{word}\"");
        await ShellAsync($"begin --time-limit 1h; {string.Join(';', puts)}; commit; kvsave ~/before.dat");

        var run = await ShellAsync($"kvsave {option} {file}; kvload -R {option} {file}; kvsave ~/after.dat");

        var before = await File.ReadAllTextAsync(Path.Combine(Home, "before.dat"));
        Assert.StartsWith($"Wrote {(2 * words.Length) + 1} key/value pairs", run.Out);
        Assert.StartsWith("<?xml", before);
        Assert.Equal(before, await File.ReadAllTextAsync(Path.Combine(Home, "after.dat")));
    }
}
