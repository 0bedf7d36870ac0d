using System.IO.Pipelines;
using System.Net;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Quorate.Protocol;
using Quorate.Server.Api.Grpc;
using Quorate.Server.Api.Grpc.Gateway;
using Quorate.Server.Tests.Http;

namespace Quorate.Server.Tests.Grpc;

/// <summary>Tests the JSON gateway for etcd's API against a real node.</summary>
public sealed class GatewayTests(GrpcNode node) : IClassFixture<GrpcNode>, IDisposable
{
    private readonly CancellationTokenSource _patience = new(TimeSpan.FromMinutes(2));

    [Fact]
    public void Every_etcd_method_except_RangeStream_has_a_gateway_path()
    {
        var methods =
            from type in typeof(KV).Assembly.GetExportedTypes()
            let service = type.GetProperty("Descriptor")?.GetValue(null) as ServiceDescriptor
            where service?.File.Package is "etcdserverpb" or "v3lockpb" or "v3electionpb"
            from method in service.Methods
            select $"/{service.FullName}/{method.Name}";

        Assert.Equal(["/etcdserverpb.KV/RangeStream"], methods.Except(RpcTable.Paths.Values));
    }

    [Fact]
    public async Task Responses_use_proto_field_names_and_omit_defaults_and_spaces()
    {
        var at = await node.PutAsync("foo", "bar");

        var found = await PostAsync("/v3/kv/range", """{"key":"Zm9v"}""");
        var missing = await PostAsync("/v3beta/kv/range", """{"key":"bm8="}""");

        Assert.EndsWith(
            $$"""
            },"kvs":[{"key":"Zm9v","create_revision":"{{at}}","mod_revision":"{{at}}",
            """ + "\"version\":\"1\",\"value\":\"YmFy\"}],\"count\":\"1\"}",
            found.Text);
        Assert.Matches(
            """^{"header":{"cluster_id":"\d+","member_id":"\d+","revision":"\d+","raft_term":"\d+"}}$""", missing.Text);
    }

    [Fact]
    public void Json_response_preserves_spaces_and_quotes_inside_strings()
    {
        var json = JsonResponses.Of(new StatusResponse { Errors = { "a \" b\\", " c" } }, isStream: false);

        Assert.Equal("""{"errors":["a \" b\\"," c"]}""", Encoding.UTF8.GetString(json.Span));
    }

    [Theory]
    [InlineData("""{"range_end":"+/8=","limit":"9007199254740993","sort_order":"DESCEND"}""")]
    [InlineData("""{"rangeEnd":"-_8","limit":9007199254740993,"sortOrder":2,"key":null,"other":[{}]}""")]
    [InlineData("""{"range_end":"+\/8","limit":9.007199254740993e15,"sort_order":2.0}""")]
    public void Alternative_json_encodings_of_a_request_parse_to_the_same_message(string text)
    {
        using var json = JsonDocument.Parse(text);

        var read = JsonRequests.Fill(new RangeRequest(), json.RootElement);

        Assert.Equal("""{ "rangeEnd": "+/8=", "limit": "9007199254740993", "sortOrder": "DESCEND" }""", $"{read}");
    }

    [Fact]
    public async Task Json_values_are_parsed_wherever_the_input_is_split()
    {
        var bytes = Encoding.UTF8.GetBytes("""{"a":["}\"é",12]} {}""" + "\n");
        for (var cut = 0; cut <= bytes.Length; cut++)
        {
            var pipe = new Pipe();
            var values = new JsonValues(pipe.Reader, bytesMax: 100);
            await pipe.Writer.WriteAsync(bytes.AsMemory(0, cut));
            var first = values.ReadAsync(_patience.Token);
            await pipe.Writer.WriteAsync(bytes.AsMemory(cut));

            Assert.Equal(12, (await first)!.RootElement.GetProperty("a")[1].GetInt32());
            Assert.Equal("{}", (await values.ReadAsync(_patience.Token))!.RootElement.GetRawText());
            await pipe.Writer.CompleteAsync();
            Assert.Null(await values.ReadAsync(_patience.Token));
        }
    }

    [Theory]
    [InlineData("kv/put", "", 400, 3, "etcdserver: key is not provided")]
    [InlineData("kv/txn", """{"success":[{"Request":{}}]}""", 400, 3, "etcdserver: key not found")]
    [InlineData("kv/lease/revoke", """{"ID":404}""", 404, 5, "etcdserver: requested lease not found")]
    [InlineData("kv/compaction", """{"revision":99999}""", 400, 11, "etcdserver: mvcc: required revision is a future")]
    [InlineData("election/resign", "{}", 500, 2, "\"leader\" field must be provided")]
    [InlineData("auth/user/add", "{}", 400, 3, "etcdserver: user name is empty")]
    [InlineData("kv/put", """{"key":"YQ==" """, 400, 3, "the request is not valid JSON")]
    [InlineData("kv/put", "{", 400, 3, "the request is not valid JSON")]
    [InlineData("kv/put", "[]", 400, 3, "PutRequest must be a JSON object")]
    [InlineData("kv/put", """{"key":"a b!"}""", 400, 3, "\"key\" of PutRequest must be a base64 string")]
    [InlineData("kv/put", """{"key":"\ud800"}""", 400, 3, "\"key\" of PutRequest must be a base64 string")]
    [InlineData("kv/put", """{"lease":1.5}""", 400, 3, "\"lease\" of PutRequest must be an integer")]
    [InlineData("kv/range", """{"sort_order":"UP"}""", 400, 3, "\"sort_order\" of RangeRequest must be one of NONE")]
    [InlineData("kv/txn", """{"compare":[{"version":1,"lease":1}]}""", 400, 3, "Compare can have \"version\" or")]
    public async Task Error_response_has_the_same_text_in_its_error_and_message_fields(
        string path, string body, int status, int code, string text)
    {
        var answer = await PostAsync($"/v3/{path}", body);

        Assert.Equal((status, code), ((int)answer.Status, answer.Json.GetProperty("code").GetInt32()));
        Assert.StartsWith(text, answer.Json.GetProperty("message").GetString());
        Assert.Equal(answer.Json.GetProperty("message").GetString(), answer.Json.GetProperty("error").GetString());
        Assert.Equal(0, answer.Json.GetProperty("details").GetArrayLength());
    }

    [Fact]
    public async Task Oversized_or_deeply_nested_request_is_rejected()
    {
        var large = await PostAsync("/v3/kv/put", $$"""{"key":"YQ==","value":"{{new string('A', 2_200_000)}}"}""");
        var larger = await PostAsync("/v3/kv/put", $$"""{"key":"YQ==","value":"{{new string('A', 3_000_000)}}"}""");
        var deep = await PostAsync(
            "/v3/kv/txn", string.Concat(Enumerable.Repeat("""{"success":[{"request_txn":""", 10_000)));

        Assert.Contains("etcdserver: request is too large", large.Text);
        Assert.Equal((429, 400), ((int)larger.Status, (int)deep.Status));
    }

    [Fact]
    public async Task Unsupported_http_method_or_unknown_path_gets_a_plain_text_error()
    {
        var (get, unknown) = (await node.Node.GetAsync("/v3/kv/range"), await PostAsync("/v3/kv/rangestream", "{}"));

        Assert.Equal((405, "Method Not Allowed\n"), ((int)get.Status, get.Text));
        Assert.Equal((404, "Not Found\n"), ((int)unknown.Status, unknown.Text));
    }

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task Watch_streams_each_response_as_a_line_without_buffering(string version)
    {
        using var request = NewPost("/v3/watch", """{"create_request":{"key":"dw==","filters":["NOPUT"]}}""");
        (request.Version, request.VersionPolicy) = (new Version(version), HttpVersionPolicy.RequestVersionExact);
        await node.PutAsync("w", "");
        using var response = await node.Node.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync());

        Assert.Equal(["no"], response.Headers.GetValues("X-Accel-Buffering"));
        Assert.Matches("""^{"result":{"header":.*,"created":true}}$""", await lines.ReadLineAsync(_patience.Token));
        await node.PutAsync("w", "");
        await PostAsync("/v3/kv/deleterange", """{"key":"dw=="}""");
        Assert.Contains("""[{"type":"DELETE","kv":{"key":"dw==",""", await lines.ReadLineAsync(_patience.Token));
    }

    [Fact]
    public async Task Each_lease_renewal_in_one_request_body_gets_its_own_response()
    {
        await PostAsync("/v3/lease/grant", """{"ID":7587862094875213825,"TTL":3600}""");

        var lines = (await PostAsync("/v3/lease/keepalive", """{"ID":7587862094875213825}{"ID":1}""")).Text.Split('\n');

        Assert.Equal(
            ["""},"ID":"7587862094875213825","TTL":"3600"}}""", """},"ID":"1"}}"""],
            lines[..^1].Select(static line => line[line.IndexOf('}')..]));
    }

    [Theory]
    [InlineData("nonsense", "1H", StatusCode.InvalidArgument, HttpStatusCode.BadRequest)]
    [InlineData("", "20m", StatusCode.DeadlineExceeded, HttpStatusCode.GatewayTimeout)]
    public async Task Failed_stream_ends_with_a_json_error_object(
        string body, string timeout, StatusCode code, HttpStatusCode status)
    {
        using var request = NewPost("/v3/watch", body);
        request.Headers.Add("Grpc-Timeout", timeout);

        using var response = await node.Node.Client.SendAsync(request);

        var error = (await Answer.ReadAsync(response)).Json.GetProperty("error");
        Assert.Equal(status, response.StatusCode);
        Assert.Equal(
            [(int)code, (int)code, (int)status],
            new[] { "code", "grpc_code", "http_code" }.Select(name => error.GetProperty(name).GetInt32()));
    }

    [Fact]
    public async Task WebSocket_carries_a_message_in_each_frame()
    {
        using var watch = await ConnectAsync("/v3/watch");
        using var put = await ConnectAsync("/v3/kv/put");
        var value = new string('A', 200_000);

        Assert.Equal("Bearer", watch.SubProtocol);
        Assert.EndsWith("\"created\":true}}", await AskAsync(watch, """{"create_request":{"key":"cw=="}}"""));
        Assert.StartsWith("{\"header\":", await AskAsync(put, $$"""{"key":"cw==","value":"{{value}}"}"""));
        Assert.Equal(("", WebSocketCloseStatus.NormalClosure), (await ReceiveAsync(put), put.CloseStatus));
        Assert.Contains(value, await ReceiveAsync(watch));
        Assert.EndsWith("\"canceled\":true}}", await AskAsync(watch, """{"cancel_request":{}}"""));
        Assert.StartsWith("{\"error\":{\"grpc_code\":3,", await AskAsync(watch, "]"));
    }

    [Fact]
    public async Task Closed_WebSocket_ends_its_call()
    {
        using var watch = await ConnectAsync("/v3/watch");

        await watch.CloseAsync(WebSocketCloseStatus.NormalClosure, null, _patience.Token);

        Assert.Equal(WebSocketCloseStatus.NormalClosure, watch.CloseStatus);
    }

    public void Dispose() => _patience.Dispose();

    private static HttpRequestMessage NewPost(string path, string body) =>
        new(HttpMethod.Post, path) { Content = new StringContent(body) };

    private Task<Answer> PostAsync(string path, string body) => node.Node.PostAsync(path, body);

    private async Task<ClientWebSocket> ConnectAsync(string path)
    {
        var socket = new ClientWebSocket { Options = { Proxy = null } };
        socket.Options.AddSubProtocol("Bearer");
        socket.Options.AddSubProtocol("token");
        await socket.ConnectAsync(new Uri(node.Node.ClientUrl.Replace("http", "ws") + path), _patience.Token);
        return socket;
    }

    private async Task<string> AskAsync(WebSocket socket, string json)
    {
        await socket.SendAsync(
            Encoding.UTF8.GetBytes(json), WebSocketMessageType.Text, endOfMessage: true, _patience.Token);
        return await ReceiveAsync(socket);
    }

    private async Task<string> ReceiveAsync(WebSocket socket)
    {
        using var message = new StreamReader(WebSocketStream.CreateReadableMessageStream(socket));
        return await message.ReadToEndAsync(_patience.Token);
    }
}
