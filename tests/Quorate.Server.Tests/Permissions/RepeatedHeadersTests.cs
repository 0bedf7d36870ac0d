using Google.Protobuf;
using Grpc.Core;
using Quorate.Protocol;
using Quorate.Server.Tests.Grpc;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Permissions;

/// <summary>Requests that repeat a header block share its parsed form, but each is authorized on its own.</summary>
public sealed class RepeatedHeadersTests(SecuredNode node) : IClassFixture<SecuredNode>
{
    private int _stream = -1;

    public static TheoryData<string> Methods => ["Range", "Put", "Txn"];

    [Theory]
    [MemberData(nameof(Methods))]
    public async Task Revoked_permission_applies_from_the_next_request(string method)
    {
        var name = $"revoked-{method}";
        var user = await node.AddUserAsync(name);
        using var wire = await Http2Wire.ConnectAsync(node.Node.ClientUrl);
        Assert.Equal(StatusCode.OK, await CallAsync(wire, method, name, user));
        Assert.Equal(StatusCode.OK, await CallAsync(wire, method, name, user));

        await node.RevokeAsync(name);

        Assert.Equal(StatusCode.PermissionDenied, await CallAsync(wire, method, name, user));
    }

    [Theory]
    [MemberData(nameof(Methods))]
    public async Task Changed_password_invalidates_the_token_from_the_next_request(string method)
    {
        var name = $"changed-{method}";
        var user = await node.AddUserAsync(name);
        using var wire = await Http2Wire.ConnectAsync(node.Node.ClientUrl);
        Assert.Equal(StatusCode.OK, await CallAsync(wire, method, name, user));
        Assert.Equal(StatusCode.OK, await CallAsync(wire, method, name, user));

        await node.Auth.UserChangePasswordAsync(new() { Name = name, Password = "another" }, node.Root);

        Assert.Equal(StatusCode.Unauthenticated, await CallAsync(wire, method, name, user));
    }

    [Theory]
    [MemberData(nameof(Methods))]
    public async Task Users_who_share_a_connection_keep_their_own_permissions(string method)
    {
        var name = $"owner-{method}";
        var (owner, other) = (await node.AddUserAsync(name), await node.AddUserAsync($"other-{method}"));
        using var wire = await Http2Wire.ConnectAsync(node.Node.ClientUrl);

        foreach (var user in (Metadata[])[owner, owner, other, other, owner, other])
        {
            Assert.Equal(
                user == owner ? StatusCode.OK : StatusCode.PermissionDenied, await CallAsync(wire, method, name, user));
        }
    }

    private async Task<StatusCode> CallAsync(Http2Wire wire, string method, string folder, Metadata user)
    {
        var put = new PutRequest { Key = Bytes($"{folder}/key") };
        IMessage request = method switch
        {
            "Range" => new RangeRequest { Key = put.Key },
            "Put" => put,
            _ => new TxnRequest { Success = { new RequestOp { RequestPut = put } } },
        };
        var headers = Http2Wire.HeadersOf($"/etcdserverpb.KV/{method}", ("token", user.GetValue("token")!));
        _stream += 2;
        await wire.SendAsync(
            Http2Wire.Frame(Http2Wire.Headers, Http2Wire.EndHeaders, _stream, headers),
            Http2Wire.Frame(Http2Wire.Data, Http2Wire.EndStream, _stream, Http2Wire.Message(request.ToByteArray())));
        return (StatusCode)await wire.StatusOfAsync(_stream);
    }
}
