using Microsoft.Extensions.Configuration;
using Quorate.Client;
using Quorate.Extensions.Configuration;

namespace Quorate.Extensions.Tests.Configuration;

/// <summary>The settings, and the last-known-good file, are what the store says.</summary>
public sealed class StoredSettingsTests(OneNode node) : IClassFixture<OneNode>, IDisposable
{
    private readonly string _app = $"{Guid.NewGuid():N}/";
    private readonly string _up = $"{node.Endpoint};Timeout=2m;LeaderTimeout=2m";
    private readonly string _down = $"{Ports.TakeAddress()};LeaderTimeout=0s";
    private readonly IKvClient _kv = node.Client.Kv;
    private readonly TempFolder _directory = new();
    private readonly TestLog _log = new();
    private readonly List<ConfigurationManager> _loaded = [];

    private string FilePath => Path.Combine(_directory, "settings.json");

    public void Dispose()
    {
        _loaded.ForEach(static configuration => configuration.Dispose());
        _directory.Dispose();
    }

    [Theory]
    [InlineData(";Prefix=prod/", ";Prefix=test/")]
    [InlineData(";Prefix=prod/", "")]
    [InlineData("", ";Prefix=test/")]
    public async Task File_is_used_only_with_the_client_prefix_that_wrote_it(string writer, string other)
    {
        await using var client = new QuorateClient(_up + writer);
        await client.Kv.PutAsync(_app + "Database", "production");
        Load(_up + writer).Dispose();

        var error = Assert.Throws<InvalidDataException>(() => Load(_down + other));

        Assert.Contains("was not written for the prefix", error.Message);
        Assert.Equal("production", Load(_down + writer)["Database"]);
    }

    [Theory]
    [InlineData("")]
    [InlineData(";Prefix=prod/")]
    public void File_of_an_earlier_release_is_used(string prefix)
    {
        File.WriteAllText(FilePath, $$$"""{"prefix":"{{{_app}}}","revision":7,"settings":{"A":"1"}}""");

        Assert.Equal("1", Load(_down + prefix)["A"]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task File_does_not_bring_back_a_last_setting_whose_delete_was_watched(bool hasFolderKey)
    {
        await _kv.PutAsync(_app + (hasFolderKey ? "Flags/" : "Flags/Maintenance"), "");
        await _kv.PutAsync(_app + "Flags/Maintenance", "true");
        var running = Load(_up);

        await _kv.DeleteAsync(_app + "Flags/Maintenance");
        await Wait.UntilAsync(() => running["Flags:Maintenance"] is null);

        Assert.Empty(Load(_down).GetChildren());
    }

    [Theory]
    [InlineData("Smtp/Port", "Smtp:Port", "2")]
    [InlineData("SMTP/Port", "Smtp/port", "2")]
    [InlineData("Smtp", "Smtp/Port", "2")]
    public async Task Keys_that_define_the_same_setting_are_both_named_once(string hidden, string used, string port)
    {
        await _kv.PutAsync(_app + hidden, hidden == "Smtp" ? """{"Port": 1}""" : "1");
        var configuration = Load(_up);

        await _kv.PutAsync(_app + used, port);
        await Wait.UntilAsync(() => configuration["Smtp:Port"] == port);
        await _kv.PutAsync(_app + "Other", "1");
        await Wait.UntilAsync(() => configuration["Other"] == "1");

        var warning = Assert.Single(_log.LinesFrom(Microsoft.Extensions.Logging.LogLevel.Warning));
        Assert.Contains($"'{_app}{used}' hides '{_app}{hidden}'", warning);
    }

    [Fact]
    public async Task Empty_key_that_ends_in_a_slash_is_not_a_setting()
    {
        await _kv.PutAsync(_app, "");
        await _kv.PutAsync(_app + "Hosts/", "");
        await _kv.PutAsync(_app + "Hosts/0", "a");
        await _kv.PutAsync(_app + "Empty", "");

        var configuration = Load(_up);

        Assert.Equal(["a"], configuration.GetSection("Hosts").GetChildren().Select(static item => item.Value));
        Assert.Equal(["Empty", "Hosts"], configuration.GetChildren().Select(static child => child.Key));
    }

    private ConfigurationManager Load(string cluster)
    {
        var configuration = new ConfigurationManager();
        _loaded.Add(configuration);
        configuration.AddQuorate(_app, cluster, source =>
        {
            source.LastKnownGoodFile = FilePath;
            source.Parser = ConfigurationValueParsers.Json;
            source.LoggerFactory = _log;
        });
        return configuration;
    }
}
