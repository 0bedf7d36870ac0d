using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;
using Quorate.Client;
using Quorate.Extensions.Configuration;

namespace Quorate.Extensions.Tests.Configuration;

/// <summary>One configuration source for several prefixes.</summary>
public sealed class LayerTests : ClusterFixture, IDisposable
{
    private static readonly string[] Prefixes = ["shared", "app", "prod"];

    private readonly string _down = $"{Ports.TakeAddress()}";
    private readonly TempFolder _directory = new();
    private readonly TestLog _log = new();
    private readonly ConcurrentQueue<Exception> _errors = new();
    private readonly List<ConfigurationManager> _loaded = [];

    private string FilePath => Path.Combine(_directory, "settings.json");

    private string Up => $"{Endpoint};Timeout=2m;LeaderTimeout=2m";

    private string Down => $"{_down};LeaderTimeout=0s";

    public void Dispose()
    {
        _loaded.ForEach(static configuration => configuration.Dispose());
        _directory.Dispose();
    }

    [Fact]
    public async Task Later_prefix_overrides_earlier_ones_with_its_document_and_its_keys()
    {
        await Client.Kv.PutAsync("shared/A", "shared");
        await Client.Kv.PutAsync("shared/B", "shared");
        await Client.Kv.PutAsync("shared/C", "shared");
        await Client.Kv.PutAsync("app", """{"B": "app", "C": "app"}""");
        await Client.Kv.PutAsync("prod/c", "prod");

        var configuration = Load(Up);

        Assert.Equal(("shared", "app", "prod"), (configuration["A"], configuration["B"], configuration["C"]));
        await Client.Kv.DeleteAsync("prod/c");
        await Wait.UntilAsync(() => configuration["C"] == "app");
        Assert.Empty(_log.Lines);
    }

    [Fact]
    public async Task Every_published_state_is_that_of_one_revision_although_connections_break()
    {
        const int seed = 1, transactions = 150;
        var random = new Random(seed);
        using var link = new FaultyLink(Endpoint);
        var configuration = Load($"{link.Endpoint};Timeout=2m;LeaderTimeout=2m");
        string[] names = ["A", "B", "C", "Step"];
        var seen = new ConcurrentQueue<string>();
        using var listening = ChangeToken.OnChange(
            ((IConfiguration)configuration).GetReloadToken,
            () => seen.Enqueue(string.Join(',', names.Select(name => configuration[name]))));
        Dictionary<string, string> model = [];
        List<string> states = [];

        for (var step = 1; step <= transactions; step++)
        {
            // Each transaction changes every prefix, and puts or deletes one key of each.
            var changes = Prefixes.Select(prefix => ($"{prefix}/{names[random.Next(3)]}", random.Next(3) > 0));
            List<Op> writes = [];
            foreach (var (key, isPut) in changes.Append(("shared/Step", true)))
            {
                model[key] = isPut ? $"{key}@{step}" : "";
                writes.Add(isPut ? new Op.Put(key, model[key]) : new Op.Delete(key));
            }

            states.Add(string.Join(',', names.Select(name => Prefixes
                .Select(prefix => model.GetValueOrDefault($"{prefix}/{name}", "")).LastOrDefault(one => one != ""))));
            await Client.Kv.TxnAsync(new Txn { Then = writes });
            if (random.Next(10) == 0)
            {
                await Wait.UntilAsync(() => seen.Contains(states[^1]));
                link.Reconnect(Endpoint);
            }
        }

        await Wait.UntilAsync(() => seen.Contains(states[^1]));
        Assert.Empty(seen.Except(states));
    }

    [Fact]
    public async Task Startup_in_an_outage_makes_one_attempt_and_reads_one_file()
    {
        await Client.Kv.PutAsync("shared/A", "shared");
        await Client.Kv.PutAsync("prod/B", "prod");
        Load(Up).Dispose();

        var configuration = Load(Down, static source => source.ReloadOnChange = false);

        Assert.Equal(("shared", "prod"), (configuration["A"], configuration["B"]));
        Assert.Single(_errors);
        Assert.Equal([FilePath], Directory.GetFiles(_directory));
        Assert.Throws<InvalidDataException>(() => Load(Down, static source => source.Prefixes = ["shared", "test"]));
    }

    [Fact]
    public async Task Watched_deletes_of_all_settings_empty_the_file()
    {
        await Client.Kv.PutAsync("shared/A", "1");
        await Client.Kv.PutAsync("prod/B", "1");
        Load(Up);

        await Client.Kv.TxnAsync(new Txn { Then = [new Op.Delete("shared/A"), new Op.Delete("prod/B")] });

        await _log.AwaitAsync("No settings were found under 'shared/, app/, prod/'. ");
        Assert.Empty(Load(Down).GetChildren());
        Assert.DoesNotContain(_log.Lines, static line => line.Contains("keeps the previous ones"));
    }

    [Fact]
    public async Task Keys_that_vanish_in_an_outage_stay_in_the_file()
    {
        await Client.Kv.PutAsync("shared/A", "1");
        await Client.Kv.PutAsync("prod/B", "1");
        using var link = new FaultyLink(Endpoint);
        Load($"{link.Endpoint};LeaderTimeout=0s");

        link.Reconnect(_down);
        await Wait.UntilAsync(() => !_errors.IsEmpty);
        await Client.Kv.TxnAsync(new Txn { Then = [new Op.Delete("shared/A"), new Op.Delete("prod/B")] });
        link.Reconnect(Endpoint);

        await _log.AwaitAsync("keeps the previous ones");
        Assert.Equal(2, Load(Down).GetChildren().Count());
    }

    [Fact]
    public void Empty_list_of_prefixes_is_rejected() =>
        Assert.Throws<InvalidOperationException>(() => Load(Up, static source => source.Prefixes = []));

    private ConfigurationManager Load(string cluster, Action<QuorateConfigurationSource>? configure = null)
    {
        var configuration = new ConfigurationManager();
        _loaded.Add(configuration);
        configuration.AddQuorate(Prefixes, cluster, source =>
        {
            source.LastKnownGoodFile = FilePath;
            source.Parser = ConfigurationValueParsers.Json;
            source.ReloadDelay = TimeSpan.Zero;
            source.LoggerFactory = _log;
            source.OnLoadException = context => _errors.Enqueue(context.Exception);
            configure?.Invoke(source);
        });
        return configuration;
    }
}
