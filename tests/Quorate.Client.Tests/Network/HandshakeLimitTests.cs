using Quorate.Client.Calls.Tls;
using Quorate.Client.Tests.Security;
using Shared;

namespace Quorate.Client.Tests;

/// <summary>A slow endpoint gets more time for its TLS handshakes, and a dead one does not.</summary>
public sealed class HandshakeLimitTests : IClassFixture<SecureNode>
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(2), Slow = TimeSpan.FromSeconds(3);

    private readonly FakeTimeProvider _time = new();
    private readonly SecureNode _node;
    private readonly HandshakeLimit _limit;

    public HandshakeLimitTests(SecureNode node) => (_node, _limit) = (node, new(_time));

    [Fact]
    public async Task Client_connects_although_every_handshake_outlasts_the_connect_timeout()
    {
        using var link = new FaultyLink(_node.Secure) { RoundTrip = TimeSpan.FromMilliseconds(800) };
        await using var client = new QuorateClient(SecureNode.Patient(link.Endpoint) with
        {
            Tls = _node.TlsOf("app"),
            ConnectTimeout = link.RoundTrip / 2,
            KeepAlivePingDelay = TimeSpan.FromHours(1),
        });

        await client.Kv.GetAsync("first");
        await client.Admin.GetStatusAsync();
    }

    [Fact]
    public async Task Dead_endpoint_gets_no_more_time_and_keeps_at_most_one_handshake()
    {
        Handshake[] dead = [await TimeOutAsync(), await TimeOutAsync(), await TimeOutAsync()];

        Assert.Equal(Limit, _limit.Extend(Limit));
        await Wait.UntilAsync(() => dead[1].IsCanceled && dead[2].IsCanceled);
        Assert.False(dead[0].IsCanceled);
        _time.Advance(TimeSpan.FromSeconds(20));
        await Wait.UntilAsync(() => dead[0].IsCanceled);
    }

    [Fact]
    public async Task Late_handshake_extends_the_limit_until_one_is_fast_again()
    {
        await CompleteLateAsync();
        var next = new Handshake(_limit);
        _time.Advance(Slow);
        next.Complete();
        await next.Result;

        var fast = new Handshake(_limit);
        fast.Complete();
        await fast.Result;

        Assert.Equal(Limit, _limit.Extend(Limit));
    }

    [Fact]
    public async Task Extension_expires()
    {
        await CompleteLateAsync();

        _time.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal(Limit, _limit.Extend(Limit));
    }

    [Fact]
    public async Task Closing_cancels_the_handshake_in_the_background()
    {
        var late = await TimeOutAsync();

        _limit.Close();

        await Wait.UntilAsync(() => late.IsCanceled);
    }

    private async Task CompleteLateAsync()
    {
        var late = await TimeOutAsync();
        _time.Advance(Slow - Limit);
        late.Complete();
        await Wait.UntilAsync(() => _limit.Extend(Limit) == 2 * Slow && !late.Connection.CanRead);
    }

    private async Task<Handshake> TimeOutAsync()
    {
        var handshake = new Handshake(_limit);
        _time.Advance(Limit);
        await Assert.ThrowsAsync<DialException>(() => handshake.Result.WaitAsync(Wait.Limit));
        return handshake;
    }

    private sealed class Handshake
    {
        private readonly TaskCompletionSource<Stream> _completion = new();

        public Handshake(HandshakeLimit limit) => Result = limit.RunAsync(
            token =>
            {
                token.Register(() => _completion.TrySetCanceled(token));
                return _completion.Task;
            },
            Limit, CancellationToken.None);

        public Stream Connection { get; } = new MemoryStream();

        public Task<Stream> Result { get; }

        public bool IsCanceled => _completion.Task.IsCanceled;

        public void Complete() => _completion.SetResult(Connection);
    }
}
