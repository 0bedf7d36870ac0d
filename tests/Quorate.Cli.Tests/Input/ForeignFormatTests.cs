using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Input;

/// <summary>Files that are not what they could be mistaken for, and Consul's keys that are not settings.</summary>
public sealed class ForeignFormatTests(RealNode node) : InputFixture(node)
{
    [Theory]
    [InlineData("a.toml", "title = \"x\"\n\n[server]\nport = 1\n", "TOML,")]
    [InlineData("a.toml", "[[servers]]\nport = 1\n", "TOML,")]
    [InlineData("a.ini", "; comment\r\n[server]\r\nport=1\r\n", "INI with sections")]
    [InlineData("my.cnf", "[mysqld] # main\nport: 1\n", "TOML or INI with sections")]
    [InlineData("config", "root = true\n[*.cs]\nindent = 4\n", "TOML or INI with sections")]
    [InlineData("a.tfvars", "tags = {\n  a = 1\n}\n", "HCL,")]
    [InlineData("nginx.conf", "user www;\nhttp {\n  gzip on;\n}\n", "a file with blocks")]
    [InlineData("web.config", "<?xml version=\"1.0\"?>\n<configuration>\n</configuration>", "an XML configuration")]
    public async Task Unknown_format_is_rejected_by_name(string name, string text, string format)
    {
        var run = await RunAsync([], "import", Save(name, text));
        var shell = await ShellAsync($"kvload ~/{name}");

        Assert.All([run.Error, shell.Error], error => Assert.Contains($"it looks like {format}", error));
        Assert.Contains("`quorate put KEY < FILE`", run.Error);
        Assert.DoesNotContain("--format", run.Error);
        Assert.Equal(Unchanged, await StoreAsync());
    }

    [Theory]
    [InlineData("a.ini", "a=1\n", "a=1", "")]
    [InlineData("a.toml", "a = \"1\"\n", "a=1", "")]
    [InlineData("a.properties", "a=1\n[s]\n", "[s]=|a=1", "properties have no sections")]
    public async Task File_that_can_be_read_is_still_imported(string name, string text, string keys, string warning)
    {
        var run = await RunAsync([], "import", Save(name, text));

        Assert.Contains(warning, run.Error);
        Assert.Equal($"{keys}|{Unchanged}", await StoreAsync());
    }

    [Theory]
    [InlineData("{\n  \"db\": {\n    \"host\": \"a\"\n  }\n}\n", "--format=nested")]
    [InlineData("db:\n  host: \"a\"\n", "--format=yaml")]
    [InlineData("db/host=a\n", "--format=properties")]
    [InlineData("db__host=a\n", "--dialect=docker", "--separator=__")]
    public async Task Folders_of_Consul_are_stored_but_are_not_settings(string expected, params string[] options)
    {
        await ImportAsync(
            """
            [{"key":"app/","flags":0,"value":""},{"key":"app/db/","flags":0,"value":""},
            {"key":"app/db/host","flags":0,"value":"YQ=="},{"key":"app/empty/","flags":0,"value":null}]
            """);

        var settings = await RunAsync([], ["export", "--prefix=app", .. options]);
        var dump = await RunAsync([], "export", "--prefix=app/", "--format=consul");

        Assert.Equal(new TestRun(0, expected, ""), settings);
        Assert.Equal(4, dump.Out.AsSpan().Count("\"key\""));
    }

    [Fact]
    public async Task Empty_setting_whose_name_ends_with_a_slash_is_restored_from_its_file()
    {
        var file = Save("routes.properties", "api/=\nb=1\n");
        await RunAsync([], "import", file, "--prefix=app");

        Assert.Equal(new TestRun(0, "api/=\nb=1\n", ""), await RunAsync([], "export", "--prefix=app", "--like", file));
    }
}
