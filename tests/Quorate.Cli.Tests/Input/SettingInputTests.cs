using Microsoft.Extensions.Logging;
using Quorate.Cli.Tests.Fakes;
using Quorate.Cli.Tests.Offline;

namespace Quorate.Cli.Tests.Input;

/// <summary>Tests config files, variables and paths with unusual encodings, stray whitespace or shell syntax.</summary>
public sealed class SettingInputTests : IDisposable
{
    private const string Urls =
        "name: ä\nlisten-client-urls: http://127.0.0.1:4379\nlisten-peer-urls: http://127.0.0.1:4380\n";

    private readonly TempFolder _home = new();

    [Fact]
    public void Config_files_are_read_regardless_of_encoding_and_line_endings()
    {
        foreach (var (name, bytes) in SavedText.Variants($"{Urls}quota-backend-bytes: 8GiB\ndata-dir: ~/quorate\n"))
        {
            var (settings, errors) = ReadFile(bytes);

            Assert.Equal(
                (name, "", "ä", 8L << 30, Path.Combine(_home, "quorate")),
                (name, string.Concat(errors), settings.Name, settings.Node.QuotaBytes, settings.DataDirectory));
        }

        foreach (var (_, bytes) in SavedText.Variants($"{Urls}initial-cluster:\n\t- ä=http://127.0.0.1:4380\n"))
        {
            Assert.Contains(":5: invalid YAML: a tab", ReadFile(bytes).Fault);
        }
    }

    [Theory]
    [InlineData("{0}\r")]
    [InlineData(" {0} ")]
    [InlineData("\"{0}\"\r")]
    [InlineData("'{0}'")]
    public void Whitespace_and_quotes_around_variable_values_are_trimmed(string form)
    {
        (string Variable, string Value)[] clean =
        [
            ("ETCD_NAME", "n1"), ("ETCD_DATA_DIR", _home), ("QUORATE_LOG_LEVEL", "DEBUG"), ("ETCD_CERT_FILE", ""),
            ("ETCD_INITIAL_CLUSTER_STATE", "Existing"), ("ETCD_INITIAL_CLUSTER_TOKEN", "Token"), ("ETCD_PROXY", "OFF"),
        ];

        var (settings, errors) = StartLineRun.Of(
            "", [.. clean.Select(pair => (pair.Variable, form.Replace("{0}", pair.Value)))]);

        Assert.Empty(errors);
        Assert.Equal(
            ("n1", _home, LogLevel.Debug, true, "Token"),
            (settings.Name, settings.DataDirectory, settings.LogLevel, settings.Node.StartsUnconfigured,
                settings.Node.InitialClusterToken));
    }

    [Fact]
    public void Existing_data_directory_with_trailing_whitespace_in_its_name_is_still_used()
    {
        var stray = Directory.CreateDirectory(Path.Combine(_home, "data\u00a0")).FullName;

        var (settings, _) = StartLineRun.Of("", ("ETCD_DATA_DIR", stray));

        Assert.Equal(stray, settings.DataDirectory);
        Assert.Contains("whitespace or quotes", Assert.Single(settings.Notes));
    }

    [Fact]
    public void Lowercase_variable_is_ignored_with_a_hint_at_the_correct_name() => Assert.Contains(
        "etcd_data_dir is ignored; did you mean ETCD_DATA_DIR?",
        Assert.Single(StartLineRun.Of("", ("etcd_data_dir", "d"), ("quorate_home", "x")).Settings.Notes));

    [Fact]
    public void Data_directory_given_without_a_flag_causes_a_notice_that_the_client_port_is_11000()
    {
        Assert.Matches("11000.*2379.*--endpoints localhost:11000", StartLineRun.Of("./data").Settings.Notes.Single());
        Assert.Empty(StartLineRun.Of("-haddr :11001 ./data").Settings.Notes);
    }

    [Theory]
    [InlineData("reset", "--yes")]
    [InlineData("recover", "--yes", "--survey=~/n2")]
    [InlineData("readdress", "n2=http://127.0.0.1:1")]
    public async Task Offline_commands_expand_the_home_directory(params string[] words)
    {
        using var made = new MadeDirectory();
        var home = Path.GetDirectoryName(made.Make(1, commit: 2, 2));
        made.Make(2, commit: 2, 2);

        var run = await TestRun.OfAsync([.. words, "--data-dir=~/n1"], environment: $"HOME={home}");

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
    }

    [Fact]
    public async Task Snapshot_commands_expand_a_tilde_in_paths_but_reject_shell_variables()
    {
        var node = new RealNode();
        await node.InitializeAsync();
        await Run("snapshot", "save", "~/b.db", "--endpoints", node.Endpoint);
        await node.DisposeAsync();

        var restored = await Run("snapshot", "restore", "~/b.db", "--data-dir=~/restored");
        var rejected = await Run("snapshot", "restore", "~/b.db", "--data-dir=$HOME/other");

        Assert.True(File.Exists(Path.Combine(_home, "restored", "identity")), restored.Error);
        Assert.Contains("starts with '$HOME', which is not expanded", rejected.Error);

        Task<TestRun> Run(params string[] words) => TestRun.OfAsync(words, environment: $"HOME={_home}");
    }

    public void Dispose() => _home.Dispose();

    private StartLineRun ReadFile(byte[] bytes)
    {
        File.WriteAllBytes(Path.Combine(_home, "q.yaml"), bytes);
        return StartLineRun.Of("--config-file=~/q.yaml", ("HOME", _home));
    }
}
