using Microsoft.Extensions.Logging;
using Quorate.Client.Tests.Nodes;
using Quorate.Client.Tests.Security;

namespace Quorate.Client.Tests;

/// <summary>
/// Tests how the client handles a stalled member, which keeps its connections open but sends nothing.
/// </summary>
[Trait("Tier", "Extended")]
public sealed class StallTests(OneNode node, SecureNode secure)
    : IClassFixture<OneNode>, IClassFixture<SecureNode>, IDisposable
{
    private readonly string _good = node.Client.Endpoints[0];
    private readonly FaultyLink _frozen = new(node.Client.Endpoints[0]);
    private readonly TestLog _log = new(LogLevel.Trace);

    public void Dispose() => _frozen.Dispose();

    [Fact]
    public async Task Read_and_watch_fail_over_from_a_stalled_member()
    {
        await using var client = NewClient(_frozen.Endpoint, _good);
        var changes = client.Watch.WatchAsync("moves", new WatchOptions { TellCreated = true }).GetAsyncEnumerator();
        await changes.MoveNextAsync();
        _frozen.IsCut = true;
        await node.InProcess.Kv.PutAsync("moves", "1");

        var read = await client.Kv.GetAsync("moves");

        Assert.Equal(_good, read.Header.Endpoint);
        Assert.True(await changes.MoveNextAsync().AsTask().WaitAsync(Wait.Limit));
        Assert.Equal("1", Assert.Single(changes.Current.Events).Value);
        await changes.DisposeAsync();
        await Wait.UntilAsync(() => _log.Records.Any(one => one.Level == LogLevel.Warning
            && one.Message == $"{_frozen.Endpoint} stopped responding; failing over to {_good}."));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Stalled_write_without_a_request_id_is_not_resent_but_the_next_write_fails_over(bool isConnected)
    {
        await using var client = NewClient(_frozen.Endpoint, _good);
        if (isConnected)
        {
            await client.Kv.GetAsync("once");
        }

        _frozen.IsCut = true;

        var unknown = await Assert.ThrowsAsync<QuorateException>(() => client.Auth.AddRoleAsync("once"));

        Assert.Equal(QuorateErrorReason.OutcomeUnknown, unknown.Reason);
        Assert.Contains("it stopped responding", unknown.Message, StringComparison.Ordinal);
        Assert.Equal(_good, (await client.Kv.PutAsync("next", "1")).Header.Endpoint);
        Assert.Empty((await client.Auth.ListRolesAsync()).Roles);
    }

    [Fact]
    public async Task Put_to_a_stalled_member_is_resent_to_another_member()
    {
        await using var client = NewClient(_frozen.Endpoint, _good);
        await client.Kv.PutAsync("resent", "1", TimeSpan.FromHours(1));
        _frozen.IsCut = true;

        var put = await client.Kv.PutAsync("resent", "2");

        Assert.Equal(_good, put.Header.Endpoint);
        Assert.Equal(2, (await client.Kv.GetAsync("resent")).First!.Version);
    }

    [Fact]
    public async Task Read_over_tls_fails_over_from_a_stalled_member()
    {
        using var frozen = new FaultyLink(secure.Secure);
        await using var client = new QuorateClient(
            OptionsFor(frozen.Endpoint, secure.Secure) with { Tls = secure.TlsOf("app") });
        await client.Kv.GetAsync("first");
        frozen.IsCut = true;

        Assert.Equal(secure.Secure, (await client.Kv.GetAsync("first")).Header.Endpoint);
    }

    [Fact]
    public async Task Transaction_fails_over_from_a_stalled_member_and_commits_exactly_once()
    {
        await using var client = NewClient(_frozen.Endpoint, _good);

        var commit = await client.Transactions.RunAsync(
            async tx =>
            {
                await tx.GetAsync("committed");
                tx.Put("committed", "1");
                _frozen.IsCut = true;
            },
            new TransactionOptions { TimeLimit = Wait.Limit });

        Assert.Equal(_good, commit.Header.Endpoint);
        Assert.Equal(1, (await client.Kv.GetAsync("committed")).First!.Version);
    }

    [Fact]
    public async Task Write_keeps_waiting_for_a_stalled_member_if_no_other_member_is_available()
    {
        await using var breaking = new BreakingListener();
        await using var client = NewClient(_frozen.Endpoint, breaking.Endpoint);
        _frozen.IsCut = true;

        var put = client.Kv.PutAsync("patient", "1");
        await Wait.UntilAsync(() => breaking.Broken >= 3 || put.IsCompleted);
        _frozen.IsCut = false;

        Assert.Equal(_frozen.Endpoint, (await put).Header.Endpoint);
    }

    [Fact]
    public async Task Slow_write_at_a_responsive_member_is_not_interrupted()
    {
        await using var client = NewClient(_good, _frozen.Endpoint);
        await using var reserving = node.InProcess.BeginTransaction(
            new TransactionOptions { HasPriority = true, TimeLimit = Wait.Limit });
        await reserving.GetAsync("reserved");

        var put = await client.Kv.PutAsync("reserved", "1");

        Assert.Equal(1, (await client.Kv.GetAsync("reserved")).First!.Version);
        Assert.Equal(_good, put.Header.Endpoint);
    }

    private QuorateClient NewClient(params string[] endpoints) => new(OptionsFor(endpoints));

    // The keepalive and connect timeouts are an hour long, so that they cannot be the cause of a failover.
    private QuorateClientOptions OptionsFor(params string[] endpoints) => new()
    {
        Endpoints = endpoints,
        StallTimeout = TimeSpan.FromMilliseconds(600),
        SilenceMax = TimeSpan.FromHours(1),
        ConnectTimeout = TimeSpan.FromHours(1),
        CallTimeout = TimeSpan.FromSeconds(60),
        LeaderTimeout = TimeSpan.FromSeconds(60),
        PreferLeader = false,
        LoggerFactory = _log,
    };
}
