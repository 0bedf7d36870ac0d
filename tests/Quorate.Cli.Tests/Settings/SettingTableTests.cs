using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Quorate.Cli.Serve.Settings;
using Quorate.Cli.Tests.Fakes;
using Quorate.Server;

namespace Quorate.Cli.Tests.Settings;

/// <summary>
/// Each setting in settings.md has the same effect whether it comes from a flag, an environment variable, a
/// configuration file or .NET configuration.
/// </summary>
public sealed class SettingTableTests : IDisposable
{
    // The rows of settings.md. Each row's key is the path of a property in ServerOptions or MemberOptions.
    private static readonly Row[] NodeOptions =
    [
        .. from line in File.ReadLines(GeneratedPage.PathOf("settings.md"))
           where line.StartsWith('|')
           let cells = line.Split(" | ")
           let usage = CodeIn(cells[0]).FirstOrDefault()?.Split(' ') ?? []
           let names = usage.Take(1).Concat(cells[3].Split(" Also ").Skip(1).SelectMany(CodeIn))
           from key in CodeIn(cells[1])
           where key.Split(':') is not (["Client", _] or ["Join", "User" or "Password"])
           select new Row(
               [.. names.Select(name => name.TrimStart('-'))], key, usage.ElementAtOrDefault(1),
               cells[2] is ['`', not '-', ..] ? cells[2].Trim('`') : null),
    ];

    private readonly string _file = Path.GetTempFileName();

    [Fact]
    public void Settings_table_covers_every_embedded_node_option_except_Client() => Assert.Equal(
        ["Client"],
        typeof(EmbeddedNodeOptions).GetProperties().Select(property => property.Name)
            .Except(NodeOptions.Select(row => row.Key.Split(':')[0])));

    [Fact]
    public void Every_alias_of_a_setting_sets_the_same_option_from_any_source() => Assert.All(NodeOptions, row =>
    {
        var (key, text) = (row.Key, SampleOf(row));

        var expected = OptionAt(key, Bind($"{key}={text}"));

        Assert.NotEqual(OptionAt(key, Bind()), expected);
        Assert.All(
            row.Names.SelectMany(name => FromEachSource(name, text)),
            run => Assert.Equal(expected, OptionAt(key, run.Settings)));
    });

    [Fact]
    public void Giving_the_documented_default_changes_nothing() => Assert.All(
        NodeOptions.Where(row => row.Names.Length > 0 && row.Default is not null),
        row =>
        {
            var (settings, errors) = StartLineRun.Of($"--backup-dir=b --{row.Names[0]}={row.Default}");

            Assert.Empty(errors);
            Assert.Equal(OptionAt(row.Key, StartLineRun.Of("").Settings), OptionAt(row.Key, settings));
        });

    [Theory]
    [InlineData("quota-backend-bytes", "QuotaBytes", "0", "2147483648")]
    [InlineData("quota-backend-bytes", "QuotaBytes", "-1", "null")]
    [InlineData("snapshot-count", "SnapshotCount", "0", "100000")]
    [InlineData("snapshot-send-rate", "SnapshotSendBytesPerSecond", "0", "9223372036854775807")]
    [InlineData("memory-budget-bytes", "Limits:MemoryBudgetBytes", "0", "null")]
    [InlineData("memory-limit-bytes", "MemoryLimitBytes", "0", "null")]
    [InlineData("auto-compaction-retention", "History:Period", "0", "null")]
    [InlineData("max-request-bytes", "Limits:RequestBytes", "64MiB", "67108864")]
    public void Boundary_values_mean_the_same_in_flags_and_configuration(
        string flag, string key, string text, string expected)
    {
        var (served, embedded) = (StartLineRun.Of($"--{flag}={text}").Settings, Bind($"{key}={text}"));

        Assert.Equal((expected, expected), (OptionAt(key, served), OptionAt(key, embedded)));
        Assert.Equal(served.HasDefaultQuota, embedded.HasDefaultQuota);
    }

    [Fact]
    public void Flag_under_an_older_name_overrides_an_environment_variable() => Assert.Equal(
        3, StartLineRun.Of("--experimental-max-learners=3", ("ETCD_MAX_LEARNERS", "2")).Settings.Node.Limits.Learners);

    [Fact]
    public void Embedded_node_does_not_normalize_the_peer_urls_that_its_cluster_id_depends_on()
    {
        var node = Bind("InitialCluster=default=http://a:1/", "AdvertisePeerUrls=http://a:1/").Node;

        Assert.Equal(["http://a:1/", "http://a:1/"], node.InitialCluster[0].PeerUrls.Concat(node.AdvertisePeerUrls));
    }

    [Theory]
    [InlineData("log-outputs", "stderr,/var/log/etcd.log", "only to standard error")]
    [InlineData("log-output", "stdout", "only to standard error")]
    [InlineData("enable-log-rotation", "true", "only to standard error")]
    public void Ignored_log_output_setting_causes_a_warning(string name, string text, string expected) =>
        Assert.All(FromEachSource(name, text), run =>
        {
            Assert.Empty(run.Faults.Concat(run.Settings.Unused));
            Assert.Matches($"'{text}'.*{expected}", Assert.Single(run.Settings.Warnings));
        });

    [Fact]
    public void Ignored_setting_causes_no_warning_if_it_asks_for_what_the_node_already_does() =>
        Assert.Empty(StartLineRun.Of("--wal-dir= --log-outputs=stderr --enable-log-rotation=false").Settings.Warnings);

    public void Dispose() => File.Delete(_file);

    private static IEnumerable<string> CodeIn(string cell) =>
        Regex.Matches(cell, "`(.+?)`").Select(code => code.Groups[1].Value);

    private static string SampleOf(Row row) => row.Placeholder switch
    {
        null when row.Default is "true" or "false" => row.Default == "true" ? "no" : "yes",
        null => Regex.IsMatch(row.Key, "(Timeout|Period|Ttl)$") ? "7s" : "7",
        "N" => "7",
        "SIZE" => "48MiB",
        "DURATION" or "MS" or "SECONDS" => "7s",
        "URLS" or "ORIGIN,..." or "HOST:PORT,..." => "http://127.0.0.1:7,http://127.0.0.1:8",
        "NAME=URL,..." => "default=http://127.0.0.1:7,b=http://127.0.0.1:8",
        var words => words.Split("\\|").Last(word => word != row.Default),
    };

    // Binds "key=value" pairs to an embedded node's options. It does not validate them, because many of the tests'
    // sample values are valid only together with other settings.
    private static ServeSettings Bind(params string[] pairs)
    {
        var node = new EmbeddedNodeOptions();
        using var services = new ServiceCollection()
            .AddQuorateServer(new ConfigurationBuilder().AddCommandLine(pairs).Build()).BuildServiceProvider();
        services.GetRequiredService<IConfigureOptions<EmbeddedNodeOptions>>().Configure(node);
        return StartLineRun.Of("").Settings with { Node = node };
    }

    private static string OptionAt(string key, ServeSettings settings)
    {
        var path = key.Split(':');
        object options = typeof(ServerOptions).GetProperty(path[0]) is null
            ? settings.ToMemberOptions()
            : settings.ToServerOptions();
        return JsonSerializer.Serialize(
            path.Aggregate((object?)options, (owner, name) => owner?.GetType().GetProperty(name)!.GetValue(owner)));
    }

    private IEnumerable<StartLineRun> FromEachSource(string name, string text)
    {
        File.WriteAllText(_file, $"{name.Replace(".", ":\n  ")}: '{text}'");
        yield return StartLineRun.Of("", ("QUORATE_CONFIG_FILE", _file));
        if (!name.Contains('.'))
        {
            var variable = name.ToUpperInvariant().Replace('-', '_');
            yield return StartLineRun.Of($"--{name}={text}");
            yield return StartLineRun.Of("", ($"QUORATE_{variable}", text));
            yield return StartLineRun.Of("", ($"ETCD_{variable}", text));
        }
    }

    private sealed record Row(string[] Names, string Key, string? Placeholder, string? Default);
}
