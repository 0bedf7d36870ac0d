using System.Net;
using Quorate.Mvcc;
using Quorate.Server.Services;
using Quorate.Server.Tests.Http;
using Shared;

namespace Quorate.Server.Tests.Service;

/// <summary>Authorization of irreversible operations while authentication is disabled.</summary>
public sealed class AdminGuardTests
{
    [Theory]
    [InlineData("127.0.0.1", false, false, null)]
    [InlineData("127.0.0.1", true, false, FailureCode.Forbidden)]
    [InlineData("192.0.2.9", false, false, FailureCode.Forbidden)]
    [InlineData("192.0.2.9", false, true, null)]
    public async Task Remote_hosts_may_compact_only_through_the_etcd_api(
        string address, bool isWebPage, bool isEtcdClient, object? refusal)
    {
        await using var api = await ApiUnderTest.StartAsync();
        var credentials = new Credentials(IPAddress.Parse(address)) { IsEtcdClient = isEtcdClient };
        var options = new CallOptions(
            Deadline.After(TimeProvider.System, TimeSpan.FromSeconds(5)),
            new Caller(isWebPage ? credentials.FromWebPage() : credentials));

        var outcome = await api.Services.Kv.CompactAsync(new CompactCommand(), waitsForSpace: false, options);

        Assert.Equal(refusal, outcome.Rejected?.Code);
    }

    [Fact]
    public async Task Lagging_follower_rejects_an_anonymous_member_removal_if_auth_was_just_enabled()
    {
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.Status = FakeMember.StatusOf(leader: FakeMember.Other);
        api.Member.ReadIndex = () =>
        {
            api.Member.Execute(new FeatureLevelCommand(AuthTable.FeatureLevel));
            api.Member.Execute(new AuthCommand.AddUser("root", default, NoPassword: true));
            api.Member.Execute(new AuthCommand.GrantRole("root", "root"));
            api.Member.Execute(new AuthCommand.Enable());
            return new(Confirmed: true, Refused: null, default);
        };

        var response = await api.SendAsync(HttpMethod.Delete, "/members/n2");

        Assert.Equal(HttpStatusCode.Unauthorized, response.Status);
        Assert.Empty(api.Member.Changes);
    }

    [Theory]
    [InlineData("192.0.2.9", "192.0.2.9:41234", null)]
    [InlineData("::ffff:192.0.2.9", "192.0.2.9:41234", null)]
    [InlineData("2001:db8::9", "[2001:db8::9]:41234", null)]
    [InlineData("192.0.2.9", "192.0.2.90:41234", FailureCode.Forbidden)]
    [InlineData("192.0.2.9", "unix socket /run/peer", FailureCode.Forbidden)]
    public async Task Connected_member_is_an_admin_even_if_its_url_resolves_to_another_address(
        string caller, string peerRemoteEnd, object? refusal)
    {
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.PeerRemoteEnds = [peerRemoteEnd];

        var denial = await api.Services.Authorizer.AuthorizeAsync(
            new Caller(new Credentials(IPAddress.Parse(caller))), Access.Admin, CancellationToken.None);

        Assert.Equal(refusal, denial?.Code);
    }

    [Fact]
    public async Task Unresolvable_peer_url_grants_no_caller_admin_access()
    {
        await using var api = await ApiUnderTest.StartAsync();
        var tooLong = $"http://{string.Concat(Enumerable.Repeat("a.", 150))}invalid:2380";
        var members = api.Member.Status.Members;
        api.Member.Status = api.Member.Status with { Members = [members[0], members[1] with { PeerUrls = [tooLong] }] };

        var refusal = await api.Services.Authorizer.AuthorizeAsync(
            new Caller(new Credentials(IPAddress.Parse("192.0.2.9"))), Access.Admin, CancellationToken.None);

        Assert.Equal(FailureCode.Forbidden, refusal?.Code);
    }
}
