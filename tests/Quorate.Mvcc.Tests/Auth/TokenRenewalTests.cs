using static Quorate.Mvcc.AuthCommand;
using static Quorate.Mvcc.Tests.AuthStore;

namespace Quorate.Mvcc.Tests;

public sealed class TokenRenewalTests
{
    [Fact]
    public void Token_renewal_ignores_unknown_tokens_and_times_before_the_token_was_issued()
    {
        using var store = NewSecuredStore();
        store.Apply(new FeatureLevelCommand(AuthTable.RenewalLevel));
        store.Administer(store.Login("alice", 5), store.Login("alice", 6));
        var before = store.Auth();

        store.Apply(new RenewTokens([new(Token(5), 50), new(Token(6), 1), new(Token(7), 70)]));

        Assert.Equal([before.Tokens.All[0] with { IssuedAt = 50 }, before.Tokens.All[1]], store.Auth().Tokens.All);
        Assert.Equal(before.Revision, store.Auth().Revision);
    }

    [Theory]
    [InlineData(5, false)]
    [InlineData(6, true)]
    public void Token_renewal_is_not_proposed_until_every_member_supports_it(uint level, bool isAllowed)
    {
        using var store = new StoreDriver();

        store.Apply(new FeatureLevelCommand(level));

        Assert.Equal(isAllowed, store.State.Allows(CommandCodec.ToBytes(new RenewTokens([]))));
    }
}
