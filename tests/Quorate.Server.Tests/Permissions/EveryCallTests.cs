using System.Net;
using System.Reflection;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Protocol;
using Quorate.Protocol.V1;
using Quorate.Server.Api.Grpc;
using Quorate.Server.Tests.Http;
using Quorate.Server.Tests.OddRequests;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Permissions;

/// <summary>
/// Calls every RPC and HTTP route that the server registers, anonymously and as a user without permissions. Each call
/// must be denied unless this class lists it as open to that caller. When you add an RPC or route, name its
/// operation, and add it to the lists below if it needs no permission.
/// </summary>
public sealed class EveryCallTests(SecuredNode node) : IClassFixture<SecuredNode>
{
    private const string Ok = "OK", NoUser = "etcdserver: user name is empty", Denied = "etcdserver: permission denied";

    private static readonly string[] OpenRpcs =
        ["Auth/Authenticate", "Auth/AuthStatus", "Health/Check", "Health/Watch"];

    private static readonly string[] UserRpcs =
    [
        "Lease/LeaseGrant", "Cluster/MemberList", "Maintenance/Status", "Transactions/Begin", "Transactions/Confirm",
        "Transactions/Pin", "Transactions/Release", "Transactions/Describe", "Policies/List",
    ];

    private static readonly string[] OpenRoutes =
    [
        "GET /health", "GET /readyz", "GET /readyz/*", "GET /livez", "GET /livez/*", "GET /version", "GET /metrics",
        "GET /ui", "GET /ui/**", "POST /ui/api/login",
    ];

    private static readonly string[] UserRoutes =
    [
        "GET /status", "GET /alarms", "GET /members", "GET /members/", "GET /members/*", "GET /leader", "GET /info",
        "POST /info", "GET /ui/api/events", "GET /ui/api/keys", "GET /ui/api/keys/search", "GET /ui/api/leases",
        "GET /ui/api/locks", "GET /policies",
    ];

    private static readonly ByteString Key = Bytes("secret/key"), Name = Bytes("secret");
    private static readonly LeaderKey Leader =
        new() { Name = Name, Key = Key, Rev = 2, Lease = SecuredNode.SecretLease };

    // Valid requests for keys and leases that only root may access. Other RPCs get an empty request.
    private static readonly IMessage[] Requests =
    [
        new RangeRequest { Key = Key }, new PutRequest { Key = Key }, new DeleteRangeRequest { Key = Key },
        new TxnRequest { Compare = { new Compare { Key = Key } } },
        new WatchRequest { CreateRequest = new() { Key = Key } },
        new LeaseGrantRequest { TTL = 3600 }, new LeaseRevokeRequest { ID = SecuredNode.SecretLease },
        new LeaseKeepAliveRequest { ID = SecuredNode.SecretLease },
        new LeaseTimeToLiveRequest { ID = SecuredNode.SecretLease, Keys = true },
        new LockRequest { Name = Name }, new UnlockRequest { Key = Key }, new CampaignRequest { Name = Name },
        new ProclaimRequest { Leader = Leader }, new ResignRequest { Leader = Leader },
        new LeaderRequest { Name = Name },
        new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Deactivate, Alarm = AlarmType.Nospace },
        new AuthenticateRequest { Name = "root", Password = SecuredNode.Password },
        new AuthUserGetRequest { Name = "root" }, new AuthRoleGetRequest { Role = "root" },
        new ReadRequest { Basis = new() { Revision = 2 }, Span = new() { Key = Key } },
        new CommitRequest { Removes = { new KeySpan { Key = Key } } },
        new CheckRequest { BaseRevision = 1, Reads = { new KeySpan { Key = Key } } },
        new ReserveRequest { TransactionId = 1, Spans = { new KeySpan { Key = Key } } },
        new ChangesRequest { Key = Key }, new RangeAtRequest { Key = Key }, new DiffRequest { Key = Key },
        new RevertRequest { Revision = 2 }, new CopyRequest { Source = Key, Destination = Name },
        new ClassifyRequest { Keys = { new Protocol.KeyValue { Key = Key } } },
        new ConfirmRequest { Basis = new() { Revision = 2 } },
        new PinRequest { TransactionId = 2 }, new ReleaseRequest { TransactionId = 2 },
    ];

    [Fact]
    public async Task Every_rpc_and_route_denies_anonymous_callers_and_users_without_permission()
    {
        await using var tables = await ApiUnderTest.StartAsync();
        var nobody = await node.AddUserAsync("nobody", access: null);
        var before = await StateAsync();
        List<(string Call, string Expected, string Actual)> results = [];

        Assert.Equal(tables.Grpc.Methods.Select(method => method.FullName).Order(), RpcTable.Operations.Keys.Order());
        foreach (var user in new[] { [], nobody })
        {
            var who = user.Count == 0 ? "anonymous" : "user";
            foreach (var method in tables.Grpc.Methods)
            {
                var expected = ExpectedOfRpc(method.FullName, user);
                foreach (var invoker in new[] { node.Channel.CreateCallInvoker(), node.Node.Server.CallInvoker })
                {
                    var call = $"{who} {invoker.GetType().Name} {method.FullName}";
                    results.Add((call, expected, await CallAsync(invoker, method, user, RequestOf(method.FullName))));
                }
            }

            foreach (var path in RpcTable.Paths.Keys.Select(static path => $"/v3/{path}"))
            {
                var method = RpcTable.FindMethod(path)!;
                results.Add(($"{who} {path}", ExpectedOfRpc(method, user), await PostAsync(path, method, user)));
            }

            foreach (var route in tables.Api.Routes.All)
            {
                foreach (var verb in route.Allowed.Split(", ").Where(static verb => verb != "OPTIONS"))
                {
                    var expected = ExpectedOfRoute($"{verb.Replace("HEAD", "GET")} {route.Path}", user);
                    var (target, body) = InputOf(verb, route.Path);
                    using var response = await node.SendAsync(verb, target, user, body);
                    results.Add(($"{who} {verb} {route.Path}", $"{expected}", $"{response.StatusCode}"));
                }
            }
        }

        var wrong = string.Join('\n', results.Where(static result => result.Expected != result.Actual));
        Assert.True(wrong.Length == 0, wrong);
        Assert.Equal(before, await StateAsync());
    }

    [Fact]
    public void Every_rpc_declares_the_audit_target_of_its_request_type() => Assert.All(
        RpcTable.Operations.Keys.Select(static method => OddRequests.OddRpcs.Descriptors[method].InputType),
        static type => RpcTable.Targets[type.ClrType](type.Parser.ParseFrom(ByteString.Empty)));

    private static string ExpectedOfRpc(string fullName, Metadata user)
    {
        var name = fullName[(fullName.LastIndexOf('.') + 1)..];
        return OpenRpcs.Contains(name) ? Ok : user.Count == 0 ? NoUser : UserRpcs.Contains(name) ? Ok : Denied;
    }

    private static HttpStatusCode ExpectedOfRoute(string call, Metadata user) =>
        OpenRoutes.Contains(call) ? HttpStatusCode.OK
        : user.Count == 0 ? HttpStatusCode.Unauthorized
        : UserRoutes.Contains(call) ? HttpStatusCode.OK
        : HttpStatusCode.Forbidden;

    private static (string Target, string? Body) InputOf(string verb, string path) => path switch
    {
        "/key/**" => ("/key/secret/key", verb == "PUT" ? "x" : null),
        "/key" when verb == "POST" => (path, """{"secret/key":"x"}"""),
        "/key" => ("/key?key=c2VjcmV0L2tleQ", verb == "PUT" ? "x" : null),
        "/range" or "/watch" or "/bulk-delete" => ($"{path}?prefix=secret/", null),
        "/diff" or "/diff/**" => ($"{path.Replace("**", "secret/key")}?from=1", null),
        "/revert" or "/revert/**" => ($"{path.Replace("**", "secret/key")}?revision=2", null),
        "/copy" or "/move" or "/ui/api/compare" => ($"{path}?source=secret/key&destination=x", null),
        "/ui/api/classify" => (path, """[{"key":"c2VjcmV0L2tleQ=="}]"""),
        "/txn" => (path, """{"writes":[{"op":"remove","key":"secret/key"}]}"""),
        "/set" => ("/set?key=secret/key&value=x", null),
        "/get" or "/remove" => ($"{path}?key=secret/key", null),
        "/readyz/*" or "/livez/*" => (path.Replace("*", "serializable_read"), null),
        "/ui" or "/ui/**" => ("/ui/", null),
        "/ui/api/keys/search" => ($"{path}?text=secret", null),
        "/ui/api/keys/history" or "/ui/api/keys/value" => ($"{path}?key=c2VjcmV0L2tleQ", null),
        "/ui/api/login" => (path, $$"""{"name":"root","password":"{{SecuredNode.Password}}"}"""),
        _ => (path.Replace("*", "n1"), null),
    };

    private static IMessage RequestOf(string method)
    {
        var type = OddRpcs.Descriptors[method].InputType;
        return Array.Find(Requests, request => request.Descriptor == type) ?? type.Parser.ParseFrom(ByteString.Empty);
    }

    internal static Task<string> CallAsync(CallInvoker invoker, IMethod method, Metadata user, IMessage request)
    {
        var descriptor = OddRpcs.Descriptors[method.FullName];
        return (Task<string>)typeof(EveryCallTests)
            .GetMethod(nameof(FirstResultAsync), BindingFlags.NonPublic | BindingFlags.Static)!
            .MakeGenericMethod(descriptor.InputType.ClrType, descriptor.OutputType.ClrType)
            .Invoke(null, [invoker, method, user, request])!;
    }

    private static async Task<string> FirstResultAsync<TRequest, TResponse>(
        CallInvoker invoker, IMethod bound, Metadata user, TRequest request)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        var method = new Method<TRequest, TResponse>(
            bound.Type, bound.ServiceName, bound.Name, OddRpcs.MarshallerOf<TRequest>(),
            OddRpcs.MarshallerOf<TResponse>());
        var options = new CallOptions(user);
        try
        {
            if (bound.Type == MethodType.Unary)
            {
                await invoker.AsyncUnaryCall(method, null, options, request);
                return Ok;
            }

            if (bound.Type == MethodType.ServerStreaming)
            {
                using var responses = invoker.AsyncServerStreamingCall(method, null, options, request);
                return await responses.ResponseStream.MoveNext() ? Ok : "no response";
            }

            // Ignore errors from sending. If the server has failed the call, reading the response throws its status.
            using var call = invoker.AsyncDuplexStreamingCall(method, null, options);
            await WriteAsync(call.RequestStream, request).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return !await call.ResponseStream.MoveNext() ? "no response"
                : call.ResponseStream.Current is WatchResponse { Canceled: true } watch ? DetailOf(watch.CancelReason)
                : Ok;
        }
        catch (RpcException failed)
        {
            return failed.Status.Detail;
        }
    }

    private static async Task WriteAsync<T>(IClientStreamWriter<T> stream, T request) =>
        await stream.WriteAsync(request);

    private static string DetailOf(string cancelReason) => cancelReason.Split("desc = ")[^1];

    private async Task<string> PostAsync(string path, string method, Metadata user)
    {
        using var response = await node.SendAsync("POST", path, user, JsonFormatter.Default.Format(RequestOf(method)));
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync());
        using var json = JsonDocument.Parse((await lines.ReadLineAsync())!);
        var root = json.RootElement;
        return root.TryGetProperty("message", out var message) ? message.GetString()!
            : root.TryGetProperty("error", out var error) ? error.GetProperty("message").GetString()!
            : root.TryGetProperty("result", out var result) && result.TryGetProperty("cancel_reason", out var reason)
                ? DetailOf(reason.GetString()!)
            : Ok;
    }

    private async Task<(long Revision, ulong AuthRevision, bool IsEnabled, int Members)> StateAsync()
    {
        var auth = await node.Auth.AuthStatusAsync(new());
        var read = await node.Kv.RangeAsync(new RangeRequest { Key = Key }, node.Root);
        return (read.Header.Revision, auth.AuthRevision, auth.Enabled, node.Node.Server.Member.Status().Members.Count);
    }
}
