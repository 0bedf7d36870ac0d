using Quorate.Server.Tests.Nodes;
using Quorate.Server.Tests.Permissions;

namespace Quorate.Server.Tests.Users;

[Trait("Tier", "System")]
public sealed class TokenRenewalTests : IAsyncLifetime
{
    private readonly SecuredNode _node = new();

    public Task InitializeAsync()
    {
        _node.Node.Auth = _node.Node.Auth with { SimpleTokenTtl = TimeSpan.FromSeconds(15) };
        return _node.InitializeAsync();
    }

    public Task DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task Auth_token_is_renewed_while_a_keep_alive_stream_that_uses_it_is_open()
    {
        using var stream = _node.Lease.LeaseKeepAlive(_node.Root);
        await stream.RequestStream.WriteAsync(new() { ID = SecuredNode.SecretLease });
        Assert.True(await stream.ResponseStream.MoveNext(default));
        var lastRequestAt = DateTimeOffset.UtcNow.ToUnixTimeSeconds();

        await Wait.UntilAsync(() =>
            _node.Node.Server.Services.Authorizer.Table.Tokens.All[0].IssuedAt > lastRequestAt);
    }
}
