using System.Net;

namespace Quorate.Server.Tests.Users;

/// <summary>The cache must not let a client test passwords faster than bcrypt does.</summary>
public sealed class PasswordCacheTests
{
    private readonly FakeTimeProvider _clock = new();

    [Fact]
    public async Task Cancelled_login_with_a_wrong_password_briefly_disables_the_cache_for_that_client()
    {
        var checker = new PasswordChecker(cost: 4, TimeSpan.FromMinutes(10), _clock);
        var hash = (await checker.HashAsync(source: null, "u", "right", default)).Value;
        Assert.Null(await CheckAsync(source: 1, "right", waits: true));
        Assert.Null(await CheckAsync(source: 1, "right", waits: false));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => CheckAsync(source: 1, "wrong", waits: false));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => CheckAsync(source: 1, "right", waits: false));
        Assert.Null(await CheckAsync(source: 1, "right", waits: true));
        Assert.Null(await CheckAsync(source: 2, "right", waits: false));
        _clock.Advance(TimeSpan.FromSeconds(2));
        Assert.Null(await CheckAsync(source: 1, "right", waits: false));

        Task<Failure?> CheckAsync(int source, string password, bool waits) =>
            checker.CheckAsync(new IPAddress(source), "u", password, hash, new CancellationToken(!waits)).AsTask();
    }

    [Fact]
    public void Wrong_passwords_from_many_addresses_disable_the_password_cache_only_for_the_targeted_user()
    {
        var cache = new PasswordCache(_clock);
        cache.Add("a", "right", [1]);
        cache.Add("b", "right", [2]);

        for (var i = 0; i < PasswordCache.SourcesMax; i++)
        {
            Assert.True(cache.Accepts(IPAddress.Loopback, "a", "right", [1]));
            Assert.False(cache.Accepts(new IPAddress(i), "a", "wrong", [1]));
        }

        Assert.False(cache.Accepts(IPAddress.Loopback, "a", "right", [1]));
        Assert.True(cache.Accepts(new IPAddress(0), "b", "right", [2]));
    }
}
