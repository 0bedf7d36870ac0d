using System.Text;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Input;

/// <summary>Imports of Java properties, .env dialects and files with several documents.</summary>
public sealed class SettingsFormatTests(RealNode node) : InputFixture(node)
{
    private const string Stream = "---\n---\na: 1\n---\na: 2\n---\na: !vault x\n---\n";
    private const string Profiles = "a=1\n#---\nspring.config.activate.on-profile=p\nb=2\n";

    [Theory]
    [InlineData("a.properties", "a.b=x\\:y\nb=\\u00e9\nc=No #1\nd = #f\ne='q'", "a.b=x:y|b=é|c=No #1|d=#f|e='q'")]
    [InlineData("a.properties", "! c\\\na : 1 \r\nb 2\rc\nd\\ e=x\\\n  #y\\\\\nf==\\", "a=1 |b=2|c=|d e=x#y\\|f==")]
    [InlineData("a.properties", "a=\\ud83d\\ude00é\n#---\nb=2", "a=\U0001F600é|b=2")]
    [InlineData("a.properties", Profiles, "a=1", "--document=1")]
    [InlineData("a.properties", """[{"key":"YQ==","value":"MQ=="}]""", "a=1")]
    [InlineData("a.yml", Stream, "a=2", "--document=2")]
    [InlineData("a.yml", "a: &x {b: 1, c: 1}\nd:\n  b: 2\n  <<: *x", "a/b=1|a/c=1|d/b=2|d/c=1")]
    [InlineData(".env", "A=C:\\t\\\nB={\"a\": \"\\\"\"}\nC='\\\\'", "A=C:\\t\\|B={\"a\": \"\\\"\"}|C=\\\\")]
    [InlineData(".env", "A=\"x\" # y \nB='", "A=\"x\" # y |B='", "--dialect=docker")]
    [InlineData(".env", "A: 'it\\'s $$'\nB=a$$b#c # d\nC=\"$$\\t\"", "A=it's $$|B=a$b#c|C=$\t", "--dialect=compose")]
    [InlineData(".env", "A='\\\\\\''\nB=\"\\'\\$\"", "A=\\'|B='\\$", "--dialect=python")]
    [InlineData(".env", "A=`'x\"`\nB=a#b\nC=\"\\t\"", "A='x\"|B=a|C=\\t", "--dialect=node")]
    [InlineData("x", "declare -x A='a'\\''s'\nB=a\\ \\\nb#\"\\n\"$'\\t' # c", "A=a's|B=a b#\\n\t", "--dialect=shell")]
    [InlineData(".env", "Smtp__Hosts__0=x", "Smtp/Hosts/0=x", "--separator=__")]
    [InlineData("a.properties", "a.b=c.d", "a/b=c.d", "--separator=.")]
    [InlineData("x", "Id;Name;Setting\n1;a;1,5", "a=1,5", "--key-column=name", "--value-column=3")]
    [InlineData("x", "a,1\r\nb,\"2,3\"", "a=1|b=2,3", "--no-header")]
    [InlineData("x", "a,1,\nb,,", "a=1|b=", "--no-header")]
    [InlineData("x", "sep=;\n1,5;x;a", "a=1,5", "--no-header", "--key-column=3", "--value-column=1")]
    [InlineData("x", "name,value,encoding\na,1,UTF-8", "a=1", "--key-column=name")]
    [InlineData("x", "key,encoding\na,base64", "a=base64", "--value-column=encoding")]
    public async Task Import_and_kvload_read_a_file_as_its_own_program_does(
        string name, string text, string expected, params string[] options)
    {
        var run = await RunAsync([], ["import", Save(name, text), .. options]);
        var imported = await StoreAsync();
        await ShellAsync($"kvload -R {string.Join(' ', options)} ~/{name}");

        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Equal(($"{expected}|{Unchanged}", expected), (imported, await StoreAsync()));
    }

    [Theory]
    [InlineData("a.yml", Stream, "3 documents (1 at line 3, 2 at line 5, 3 at line 7); choose one with --document")]
    [InlineData("a.yml", Stream, "it has 3 documents", "--document=4")]
    [InlineData("a.yml", Stream, "counts from 1", "--document=0")]
    [InlineData("a.yml", "[a, b]: 1", "line 1: the name of a setting")]
    [InlineData("a.yml", "a:\n\tb: 1", "line 2 is not valid YAML: a tab")]
    [InlineData("a.properties", Profiles, "it has 2 documents")]
    [InlineData("a.properties", "a=1\nb=C:\\users", "line 2: \\u must be")]
    [InlineData("a.properties", "a=\\ud83d", "line 1: \\u must be")]
    [InlineData("x", "title=No # 1\na.b=1", "line 1 has different values")]
    [InlineData("x", "url=jdbc\\:h2", "--format properties")]
    [InlineData(".env", "A=1", "applies only to", "--document=1")]
    [InlineData(".env", "A=1", "applies only to", "--dialect=node", "--format=yaml")]
    [InlineData(".env", "A=1\nHOME", "from the environment")]
    [InlineData(".env", "A=`x`", "--dialect")]
    [InlineData(".env", "A=$'x'", "--dialect")]
    [InlineData(".env", "A=a\\ b", "--dialect")]
    [InlineData(".env", "A=-Da=1\\\n-Db=2", "--dialect")]
    [InlineData(".env", "A='it\\'s'", "--dialect")]
    [InlineData(".env", "A=\"it\\'s\"", "--dialect")]
    [InlineData(".env", "A=\"C:\\new\"", "--dialect")]
    [InlineData(".env", "A=\"C:\\repos\"", "--dialect")]
    [InlineData(".env", "A= #fff", "--dialect")]
    [InlineData(".env", "A= # c", "put quotes", "--dialect=python")]
    [InlineData(".env", "A: 1", "--dialect")]
    [InlineData(".env", "export A=1 B=2", "--dialect")]
    [InlineData(".env", "A=$(date)", "does not run", "--dialect=shell")]
    [InlineData("a.csv", "name,value\na,1", "--key-column")]
    [InlineData("a.csv", "name,value\na,1", "no column \"id\"", "--key-column=id")]
    [InlineData("a.csv", "a,a,value\na,b,1", "several columns", "--key-column=a")]
    [InlineData("a.csv", "a,1,5", "expected two columns", "--no-header")]
    [InlineData("a.csv", "a,1,\nb,1,5", "line 2: the row has 3 columns", "--no-header")]
    [InlineData("a.csv", "1,a", "the same column", "--no-header", "--key-column=2")]
    [InlineData("a.csv", "a,1", "only to CSV", "--no-header", "--format=yaml")]
    [InlineData(".env", "A=1", "--separator", "--separator", "--dry-run")]
    public async Task Ambiguous_settings_are_rejected(string name, string text, string error, params string[] options)
    {
        var run = await RunAsync([], ["import", Save(name, text), .. options]);

        Assert.Contains(error, run.Error);
        Assert.Equal((true, Unchanged), (run.ExitCode > 0, await StoreAsync()));
    }

    [Theory]
    [InlineData("properties", "a=\"x\"", "a=\"x\"")]
    [InlineData("env", "A=x#y", "A=x#y")]
    [InlineData("env", "A=x #y", "A=x")]
    [InlineData("env", "A=pa$$word", "A=pa$$word")]
    [InlineData("csv", "key,value\na, 1", "a= 1")]
    [InlineData("csv", "a|b,1", "a=b,1", "--no-header")]
    [InlineData("csv", "id,value", "id=value", "--no-header")]
    [InlineData("csv", "key,value\n,1", "a/=1", "--prefix=a/")]
    [InlineData("env", "A__B=1", "A__B=1")]
    [InlineData("yaml", "a/b: x", "a/b=x")]
    [InlineData("yaml", "a: {0: x}", "a/0=x")]
    public async Task Value_that_may_surprise_is_stored_with_a_warning(
        string format, string text, string stored, params string[] options)
    {
        var run = await ImportAsync(text, ["--format", format, .. options]);

        Assert.StartsWith("warning: line ", run.Error);
        Assert.Equal($"{stored}|{Unchanged}", await StoreAsync());
    }

    [Theory]
    [InlineData("a=\u00e9", "ISO 8859-1", "a=é|")]
    [InlineData("a=\u0080", "not valid UTF-8", "")]
    [InlineData("a=\u00c3\u00a9\nb=\u00e9", "line 2 is not valid UTF-8", "")]
    public async Task Properties_fall_back_to_Latin_1_only_if_all_bytes_fit(string bytes, string message, string stored)
    {
        var run = await RunAsync([], "import", Save("a.properties", Encoding.Latin1.GetBytes(bytes)));

        Assert.Contains(message, run.Error);
        Assert.Equal(stored + Unchanged, await StoreAsync());
    }
}
