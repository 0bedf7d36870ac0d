using Quorate.Cli.Serve.Settings;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Settings;

public sealed class ConfigFileTests : IDisposable
{
    private static readonly string[] Known = ["name", "data-dir", "listen-peer-urls", "snapshot-count"];
    private readonly TempFolder _directory = new();

    [Fact]
    public void Strings_numbers_and_lists_are_read_and_empty_values_are_ignored()
    {
        var path = Write(
            "# etcd's own sample begins with a comment\nname: 'n 1'\nsnapshot-count: 7\ndata-dir:\n"
            + "listen-peer-urls:\n- http://127.0.0.1:1\n- http://127.0.0.1:2\n");

        var (settings, faults) = StartLineRun.Of("", ("QUORATE_CONFIG_FILE", path));

        Assert.Empty(faults);
        Assert.Equal(("n 1", 7, "n 1.quorate"), (settings.Name, settings.Node.SnapshotCount, settings.DataDirectory));
        Assert.Equal(["http://127.0.0.1:1", "http://127.0.0.1:2"], settings.Node.ListenPeerUrls);
    }

    [Theory]
    [InlineData("")]
    [InlineData("# nothing\n")]
    [InlineData("---\n")]
    [InlineData("{}")]
    public void An_empty_file_sets_nothing(string text)
    {
        var (settings, faults) = StartLineRun.Of("", ("QUORATE_CONFIG_FILE", Write(text)));

        Assert.Empty(faults);
        Assert.True(settings.ToMemberOptions().NameIsAssumed);
    }

    [Theory]
    [InlineData("\ndata_dir: d", "f.yml:2: unknown setting 'data_dir', did you mean 'data-dir'?")]
    [InlineData("name: {a: b}", "f.yml:1: the value of 'name' must be a single value or a list")]
    [InlineData("listen-peer-urls: [a, [b]]", "f.yml:1: the list 'listen-peer-urls' must not contain lists")]
    [InlineData("? [a]\n: b", "f.yml:1: invalid YAML: the name of a setting must be a plain string")]
    [InlineData("- name", "f.yml:1: expected settings such as 'name: n1'")]
    [InlineData("name", "f.yml:1: expected settings such as 'name: n1'")]
    [InlineData("name: *nowhere", "f.yml:1: ")]
    [InlineData("name: 'a", "f.yml:1: invalid YAML")]
    public void Errors_are_reported_with_their_line(string text, string expected) =>
        Assert.Contains(Of(text).Faults, fault => fault.Contains(expected, StringComparison.Ordinal));

    [Theory]
    [InlineData("name: b\nnmae: a", ":2: ignoring unknown setting 'nmae', did you mean 'name'?")]
    [InlineData("zzzzzzzzzz: {x: [1, {y: 2}]}\nName: b", ":1: ignoring unknown setting 'zzzzzzzzzz'")]
    [InlineData("name: a\nname: b", ":2: 'name' is set more than once")]
    [InlineData("name: b\n---\nname: a", ":2: ignoring everything after the first")]
    [InlineData("name: b\ndata_dir: x\ndata-dir: y", ":2: ignoring unknown setting 'data_dir'")]
    [InlineData("name: b\npeer-transport-security: {peer-client-cert-auth: true}", "security.client-cert-auth'?")]
    [InlineData("name: b\nclient-transport-security: {ca-file: c}", ":2: ignoring unknown setting")]
    public void What_etcd_ignores_causes_a_warning(string text, string expected)
    {
        var (settings, faults) = StartLineRun.Of("", ("QUORATE_CONFIG_FILE", Write(text)));

        Assert.Empty(faults);
        Assert.Equal("b", settings.Name);
        Assert.Contains(expected, Assert.Single(settings.Warnings));
    }

    [Fact]
    public void Deeply_nested_file_is_an_error_and_not_a_crash() =>
        Assert.NotEmpty(Of($"name: {new string('[', 100_000)}").Faults);

    [Fact]
    public void File_overrides_defaults_but_not_flags_or_variables()
    {
        var path = Write("name: file\ndata-dir: /file\nsnapshot-count: 7\nelection-timeout: 900\n");

        var (settings, faults) = StartLineRun.Of(
            $"--config-file {path} --name flag", ("ETCD_DATA_DIR", "/variable"));

        Assert.Empty(faults);
        Assert.Equal(("flag", "/variable", 7), (settings.Name, settings.DataDirectory, settings.Node.SnapshotCount));
        Assert.Equal((900, 100), (
            (int)settings.Node.ElectionTimeout.TotalMilliseconds,
            (int)settings.Node.HeartbeatInterval.TotalMilliseconds));
    }

    [Fact]
    public void Errors_in_the_file_named_by_QUORATE_CONFIG_FILE_are_reported_along_with_flag_errors()
    {
        var path = Write("name: n1\nsnapshot-count: many\ndatadir: d\n");

        var run = StartLineRun.Of("--heartbeat-interval x", ("QUORATE_CONFIG_FILE", path));

        Assert.Equal(
            [
                $"{path}:3: unknown setting 'datadir', did you mean 'data-dir'?",
                $"{path}:2 snapshot-count 'many' is not a whole number of 0 or more",
                "--heartbeat-interval 'x' is not a duration such as 500ms, or a number of milliseconds from 1 to "
                    + "2147483647",
            ],
            run.Faults.OrderByDescending(fault => fault.Contains("unknown", StringComparison.Ordinal))
                .ThenBy(fault => fault.StartsWith("--", StringComparison.Ordinal)));
    }

    public void Dispose() => _directory.Dispose();

    private static ConfigFile Of(string text) => ConfigFile.Of(text, "f.yml", Known);

    private string Write(string text)
    {
        var path = Path.Combine(_directory, "quorate.yml");
        File.WriteAllText(path, text);
        return path;
    }
}
