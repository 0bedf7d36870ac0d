using static Quorate.Mvcc.Tests.StoreDriver;

namespace Quorate.Mvcc.Tests;

/// <summary>Tests a password change that happens after a write is authenticated but before it is applied.</summary>
public sealed class ChangedPasswordTests
{
    [Theory]
    [InlineData(5, "root", ApplyError.None)]
    [InlineData(6, "root", ApplyError.CredentialsRevoked)]
    [InlineData(6, "alice", ApplyError.None)]
    public void From_feature_level_6_a_write_fails_if_its_user_changed_password_after_authenticating(
        uint level, string changed, ApplyError error)
    {
        using var store = new StoreDriver();
        store.Apply(new FeatureLevelCommand(level));
        store.Administer(
            new AuthCommand.AddUser("root", Bytes("old")), new AuthCommand.GrantRole("root", "root"),
            new AuthCommand.AddUser("alice", Bytes("old")), new AuthCommand.Enable());
        var (login, put) = (new CommandHead("root", store.Auth().Revision), new PutCommand(Bytes("k"), Bytes("v")));
        var certificate = login with { AuthRevision = ulong.MaxValue };

        store.Administer(new AuthCommand.ChangePassword(changed, Bytes("new")));

        Assert.Equal(error, store.Apply(login, put).Error);
        Assert.Equal(error == ApplyError.None, store.Get("k") is not null);
        Assert.Equal((ApplyError.None, ApplyError.None), (store.As("root", put), store.Apply(certificate, put).Error));
    }
}
