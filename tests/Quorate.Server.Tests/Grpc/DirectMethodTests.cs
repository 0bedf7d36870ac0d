using System.Net;
using Google.Protobuf;
using Quorate.Protocol;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Grpc;

/// <summary>A caller cannot tell whether the gRPC package has served it.</summary>
[Collection("real nodes")]
public sealed class DirectMethodTests(GrpcNode node) : IClassFixture<GrpcNode>
{
    [Fact]
    public async Task Answers_and_refusals_are_those_of_the_package()
    {
        await node.PutAsync("a", "1");
        var range = new RangeRequest { Key = Bytes("a") };
        (string Method, IMessage Request, int Status)[] calls =
        [
            ("Range", range, 0), ("Range", new RangeRequest(range) { RangeEnd = Bytes("z") }, 0),
            ("Range", new RangeRequest(range) { Revision = 1000 }, 11), ("Put", new PutRequest(), 3),
            ("Put", new PutRequest { Key = range.Key, Lease = 7 }, 5),
            ("Txn", new TxnRequest { Success = { new RequestOp { RequestRange = range } } }, 0),
        ];
        foreach (var (method, request, status) in calls)
        {
            var direct = await AskAsync(method, request, "application/grpc");

            Assert.Contains($"grpc-status: {status}", direct, StringComparison.Ordinal);
            Assert.Equal(await AskAsync(method, request, "application/grpc+unusual"), direct);
        }
    }

    private async Task<string> AskAsync(string method, IMessage request, string type)
    {
        using var http = new HttpClient
        {
            DefaultRequestVersion = HttpVersion.Version20, DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        using var body = new ByteArrayContent(Http2Wire.Message(request.ToByteArray()));
        body.Headers.ContentType = new(type);
        using var answer = await http.PostAsync($"{node.Node.ClientUrl}/etcdserverpb.KV/{method}", body);
        var bytes = await answer.Content.ReadAsByteArrayAsync();
        var headers = string.Join('\n', $"{answer.Headers}".Split('\n').Order(StringComparer.Ordinal));
        return $"{headers} {answer.Content.Headers.ContentType} {Convert.ToHexString(bytes)} {answer.TrailingHeaders}";
    }
}
