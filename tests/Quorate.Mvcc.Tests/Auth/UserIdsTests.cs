using static Quorate.Mvcc.Tests.AuthStore;
using static Quorate.Mvcc.Tests.StoreDriver;
using static Quorate.Mvcc.Tests.TransactionStore;

namespace Quorate.Mvcc.Tests;

/// <summary>
/// Alice and Bob may write all keys, and use the same request and transaction ids. The store starts at a feature level
/// that does not yet scope ids by user.
/// </summary>
public sealed class UserIdsTests : IDisposable
{
    private readonly StoreDriver _store = NewSecuredStore(UserIds.Level - 1, Allow(KeyAccess.ReadWrite, "\0", "\0"));

    public UserIdsTests() => _store.Administer(
        new AuthCommand.AddUser("bob", Bytes("hash")), new AuthCommand.GrantRole("bob", "app"));

    private ClaimCommand[] Claims =>
        [.. _store.State.Board.Current.Tables.Claims.Claims.Select(static claim => claim.Terms)];

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    public void Request_id_can_be_used_independently_by_two_users(string key)
    {
        Upgrade();
        Write("alice", "a");

        Assert.Equal((ApplyError.None, false), Write("bob", key));
        Assert.Equal((ApplyError.None, true), Write("bob", key));
        Assert.Equal((ApplyError.None, true), Write("alice", "a"));
        Assert.Equal((ApplyError.RequestIdReused, false), Write("alice", "c"));
    }

    [Fact]
    public void Write_is_applied_once_if_retried_after_the_upgrade_to_per_user_request_ids()
    {
        Write("alice", "a");
        Assert.Equal((ApplyError.RequestIdReused, false), Write("bob", "b"));

        Upgrade();

        Assert.Equal((ApplyError.None, true), Write("alice", "a"));
        Assert.Equal((ApplyError.None, false), Write("bob", "b"));
    }

    [Fact]
    public void Transaction_id_copied_from_another_user_cannot_use_or_release_their_key_reservations()
    {
        Upgrade();
        _store.As("alice", Claim());
        _store.As("alice", Claim(Span("a")));
        var before = Claims;
        var commit = new CommitCommand { TransactionId = 7, Puts = [Put("a")] };

        Assert.Equal(ApplyError.Reserved, _store.As("bob", commit));
        Assert.All(
            (Command[])[Claim(), Claim(Span("b")), commit with { Puts = [Put("b")] }, new ReleaseCommand(7)],
            command => Assert.Equal(ApplyError.None, _store.As("bob", command)));
        Assert.Equal(before, Claims);
        Assert.Equal(ApplyError.None, _store.As("alice", commit));
        Assert.Empty(Claims);
    }

    [Theory]
    [InlineData("bob", 1)]
    [InlineData("root", 0)]
    [InlineData(null, 0)]
    public void Only_root_or_the_server_can_release_the_compaction_pin_of_another_user(string? user, int remaining)
    {
        Upgrade();
        _store.As("alice", Claim());

        _store.As(user, new ReleaseCommand(Assert.Single(Claims).TransactionId));

        Assert.Equal(remaining, Claims.Length);
    }

    [Fact]
    public void Transaction_id_is_not_scoped_by_user_before_the_feature_level_upgrade()
    {
        _store.As("alice", Claim());

        Assert.Equal(7UL, Assert.Single(Claims).TransactionId);
    }

    private static ClaimCommand Claim(params KeySpan[] spans) => new(7, Revision.None, 1000, "", spans);

    private void Upgrade() => _store.Apply(new FeatureLevelCommand(UserIds.Level));

    private (ApplyError, bool IsReplayed) Write(string user, string key)
    {
        var result = _store.Apply(new CommandHead(user, _store.Auth().Revision, Session: 1, Request: 1), Put(key));
        return (result.Error, result.IsReplayed);
    }
}
