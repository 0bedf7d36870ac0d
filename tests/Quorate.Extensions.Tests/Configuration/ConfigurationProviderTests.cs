using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Quorate.Client;
using Quorate.Extensions.Configuration;
using Quorate.Testing;

namespace Quorate.Extensions.Tests.Configuration;

/// <summary>Configuration that is read from real nodes.</summary>
public sealed class ConfigurationProviderTests(OneNode node) : IClassFixture<OneNode>, IDisposable
{
    private const string Patient = ";Timeout=2m;LeaderTimeout=2m";

    private readonly IKvClient _kv = node.Cluster.Client.Kv;
    private readonly string _up = node.Cluster.ConnectionString + Patient;
    private readonly string _down = $"{Ports.TakeAddress()};LeaderTimeout=0s";
    private readonly TempFolder _directory = new();
    private readonly ConcurrentQueue<Exception> _errors = new();
    private readonly ConfigurationManager _configuration = new();

    private string FilePath => Path.Combine(_directory, "cache", "settings.json");

    public void Dispose()
    {
        _configuration.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task Options_monitor_follows_changes_through_a_leader_kill()
    {
        using var fatalErrors = new FatalErrorCheck();
        await using var cluster = await TestCluster.StartAsync(3, fatalErrors.Options);
        var leader = await cluster.WaitForLeaderAsync();
        await PutAsync(cluster.Client.Kv, "app/Smtp/Host=first", "app/Smtp/Port=1");
        var leaderFirst = cluster.Nodes.OrderBy(one => one != leader).Select(static one => one.Endpoint);
        _configuration.AddQuorate("app/", string.Join(',', leaderFirst) + Patient);
        using var services = Bind();
        var monitor = services.GetRequiredService<IOptionsMonitor<Smtp>>();
        var seen = new ConcurrentQueue<Smtp>([monitor.CurrentValue]);
        using var listening = monitor.OnChange(seen.Enqueue);

        await leader.KillAsync();
        await cluster.WaitForLeaderAsync();
        await PutAsync(cluster.Client.Kv, "app/Smtp/Host=second", "app/Smtp/Port=2");

        await Wait.UntilAsync(() => seen.Count > 1);
        Assert.Equal([("first", 1), ("second", 2)], seen.Select(static smtp => (smtp.Host, smtp.Port)));
    }

    [Fact]
    public async Task Stored_keys_override_earlier_configuration_sources_until_the_keys_are_deleted()
    {
        await PutAsync(_kv, "over/Smtp/Host=stored", "overlap/Other=1");
        _configuration.AddCommandLine(["Smtp:Host=default", $"ConnectionStrings:Quorate={_up}"]).AddQuorate("over");
        Assert.Equal(("stored", 2), (_configuration["smtp:host"], _configuration.GetChildren().Count()));

        await _kv.DeleteAsync("over/Smtp/Host");

        await Wait.UntilAsync(() => _configuration["Smtp:Host"] == "default");
    }

    [Fact]
    public async Task Connection_name_also_matches_the_form_that_Aspire_uses_in_environment_variables()
    {
        await PutAsync(_kv, "named/A=1");

        _configuration.AddCommandLine([$"ConnectionStrings:my_kv={_up}"])
            .AddQuorate("named", static source => source.ConnectionName = "my-kv");

        Assert.Equal("1", _configuration["A"]);
    }

    [Fact]
    public async Task With_ReloadOnChange_off_changes_appear_only_after_an_explicit_reload()
    {
        Add("fixed/", _up, static source => source.ReloadOnChange = false);
        using var live = new ConfigurationManager();
        live.AddQuorate("fixed/", node.Cluster.Client);
        await PutAsync(_kv, "fixed/A=1");
        await Wait.UntilAsync(() => live["A"] == "1");
        await PutAsync(_kv, "fixed/A=2");
        await Wait.UntilAsync(() => live["A"] == "2");
        Assert.Null(_configuration["A"]);

        ((IConfigurationRoot)_configuration).Reload();

        Assert.Equal("2", _configuration["A"]);
    }

    [Fact]
    public async Task Invalid_json_keeps_the_previous_settings()
    {
        await PutAsync(_kv, "json/Smtp=\uFEFF{\"Port\": 1, /* ok */ \"To\": [\"a\", null],}", "json/Share=//host/x");
        Add("json/", _up, static source => source.Parser = ConfigurationValueParsers.Json);

        await PutAsync(_kv, "json/Smtp={\"Port\": ", "json/Share=other");
        await Wait.UntilAsync(() => !_errors.IsEmpty);

        Assert.StartsWith("The value of 'json/Smtp' cannot be parsed", _errors.First().Message);
        Assert.Equal(("1", "a"), (_configuration["Smtp:Port"], _configuration["Smtp:To:0"]));
        Assert.Equal("//host/x", _configuration["Share"]);
        await PutAsync(_kv, "json/Smtp={\"Port\": 2}");
        await Wait.UntilAsync(() => _configuration["Smtp:Port"] == "2");
    }

    [Fact]
    public async Task Reloading_continues_after_options_fail_to_bind()
    {
        Add("bind/", _up);
        using var services = Bind();
        var monitor = services.GetRequiredService<IOptionsMonitor<Smtp>>();
        var port = 0;
        using var listening = monitor.OnChange(smtp => Volatile.Write(ref port, smtp.Port));

        await PutAsync(_kv, "bind/Smtp/Port=none");
        await Wait.UntilAsync(() => !_errors.IsEmpty);
        await PutAsync(_kv, "bind/Smtp/Port=25");

        await Wait.UntilAsync(() => Volatile.Read(ref port) == 25);
        Assert.Contains("Smtp:Port", _errors.First().Message);
    }

    [Fact]
    public async Task Value_that_is_not_utf8_fails_startup_even_if_the_configuration_source_is_optional()
    {
        await _kv.PutAsync("binary/A", new byte[] { 0xff });

        var error = Assert.Throws<InvalidOperationException>(
            () => Add("binary/", _up, static source => source.Optional = true));

        Assert.Contains("'binary/A' cannot be parsed: The value is not UTF-8", error.Message);
    }

    [Fact]
    public void Unreachable_cluster_fails_startup_unless_OnLoadException_ignores_the_error()
    {
        var error = Assert.Throws<InvalidOperationException>(
            () => Add("app/", _down, source => source.LastKnownGoodFile = FilePath));
        using var ignoring = new ConfigurationManager();
        ignoring.AddQuorate("app/", _down, static source => source.OnLoadException = context => context.Ignore = true);

        Assert.Contains("'app/' from Quorate (cannot reach", error.Message);
        Assert.Same(error.InnerException, Assert.Single(_errors));
        Assert.Empty(ignoring.GetChildren());
    }

    [Fact]
    public void AddQuorate_throws_if_no_cluster_is_specified()
    {
        var error = Assert.Throws<InvalidOperationException>(() => _configuration.AddQuorate("app/"));

        Assert.StartsWith("No cluster is specified", error.Message);
    }

    [Fact]
    public async Task Optional_settings_are_loaded_once_the_cluster_is_reachable()
    {
        using var fatalErrors = new FatalErrorCheck();
        await using var cluster = await TestCluster.StartAsync(1, fatalErrors.Options);
        await PutAsync(cluster.Client.Kv, "app/A=1");
        await cluster.Nodes[0].StopAsync();
        Add("app/", $"{cluster.ConnectionString};LeaderTimeout=0s", static source => source.Optional = true);
        Assert.Null(_configuration["A"]);

        await cluster.Nodes[0].StartAsync();

        await Wait.UntilAsync(() => _configuration["A"] == "1");
    }

    [Fact]
    public async Task Startup_loads_the_last_known_good_file_if_the_cluster_is_unreachable()
    {
        using (var first = new ConfigurationManager())
        {
            first.AddQuorate("saved/", _up, source => source.LastKnownGoodFile = FilePath);
            await PutAsync(_kv, "saved/Smtp/Host=latest");
            await Wait.UntilAsync(() => first["Smtp:Host"] == "latest");
        }

        Add("saved/", _down, source => source.LastKnownGoodFile = FilePath);

        Assert.Equal("latest", _configuration["smtp:host"]);
        Assert.IsType<QuorateException>(_errors.First());
        Assert.Equal([FilePath], Directory.GetFiles(Path.GetDirectoryName(FilePath)!));
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(FilePath));
        }
    }

    [Fact]
    public async Task Empty_store_does_not_replace_the_settings_in_the_last_known_good_file()
    {
        var log = new TestLog();
        await PutAsync(_kv, "wiped/A=1");
        using var link = new FaultyLink(node.Cluster.ConnectionString);
        Add("wiped/", $"{link.Endpoint};LeaderTimeout=0s", source =>
            (source.LastKnownGoodFile, source.LoggerFactory) = (FilePath, log));
        var saved = File.ReadAllText(FilePath);

        // The provider finds the keys gone without having watched a delete, as after a wipe.
        link.Reconnect($"{Ports.TakeAddress()}");
        await Wait.UntilAsync(() => !_errors.IsEmpty);
        await _kv.DeleteAsync("wiped/A");
        link.Reconnect(node.Cluster.ConnectionString);
        await Wait.UntilAsync(() => _configuration["A"] is null);
        using (var restarted = new ConfigurationManager())
        {
            restarted.AddQuorate("wiped/", _up, source => source.LastKnownGoodFile = FilePath);
        }

        Assert.Equal(saved, File.ReadAllText(FilePath));
        await log.AwaitAsync($"{FilePath} keeps the previous ones");
        await PutAsync(_kv, "wiped/Refilled=2");
        await Wait.UntilAsync(() => _configuration["Refilled"] == "2");
        Assert.Contains("Refilled", File.ReadAllText(FilePath));
    }

    [Theory]
    [InlineData("", "is damaged at line 1")]
    [InlineData("{}", "is damaged at line 1")]
    [InlineData("{\"prefix\":\"bad/\",\n\"revision\":1,\"settings\":{\"A\":\"", "is damaged at line 2")]
    [InlineData("""{"prefix":"bad/","revision":1,"settings":null}""", "is damaged at line 1")]
    [InlineData("""{"prefix":"other/","revision":1,"settings":{}}""", "was not written for the prefix 'bad/'")]
    public void Damaged_fallback_file_fails_startup_only_if_the_cluster_is_unreachable(string contents, string expected)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(FilePath)!);
        File.WriteAllText(FilePath, contents);

        var error = Assert.Throws<InvalidDataException>(
            () => Add("bad/", _down, source => source.LastKnownGoodFile = FilePath));
        Add("bad/", _up, source => source.LastKnownGoodFile = FilePath);
        Add("bad/", _down, source => source.LastKnownGoodFile = FilePath);

        Assert.Contains($"{FilePath} {expected}", error.Message);
    }

    [Fact]
    public async Task Failure_to_save_the_last_known_good_file_is_reported_and_does_not_stop_startup()
    {
        await PutAsync(_kv, "unsaved/A=1");
        Directory.CreateDirectory(FilePath);

        Add("unsaved/", _up, source => source.LastKnownGoodFile = FilePath);

        Assert.Equal("1", _configuration["A"]);
        Assert.StartsWith($"Failed to save the last-known-good file {FilePath}", _errors.First().Message);
    }

    // Writes all "key=value" pairs in one transaction. If the outcome is unknown it retries, which is safe because the
    // retry writes the same values.
    private static async Task PutAsync(IKvClient kv, params string[] pairs)
    {
        var txn = new Txn { Then = [.. pairs.Select(pair => new Op.Put(pair.Split('=')[0], pair.Split('=')[1]))] };
        while (await Record.ExceptionAsync(() => kv.TxnAsync(txn)) is { } error)
        {
            Assert.Equal(QuorateErrorReason.OutcomeUnknown, Assert.IsType<QuorateException>(error).Reason);
        }
    }

    private void Add(string prefix, string cluster, Action<QuorateConfigurationSource>? configure = null) =>
        _configuration.AddQuorate(
            prefix, cluster,
            (source => source.OnLoadException = context => _errors.Enqueue(context.Exception)) + configure);

    private ServiceProvider Bind() =>
        new ServiceCollection().Configure<Smtp>(_configuration.GetSection("Smtp")).BuildServiceProvider();

    private sealed class Smtp
    {
        public string? Host { get; set; }

        public int Port { get; set; }
    }
}
