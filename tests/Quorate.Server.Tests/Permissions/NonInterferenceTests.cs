using System.Buffers.Text;
using System.Text;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Quorate.Protocol;
using Quorate.Protocol.V1;
using Quorate.Server.Api.Grpc;
using Quorate.Server.Tests.Http;
using Quorate.Server.Tests.Nodes;
using Quorate.Server.Tests.OddRequests;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Permissions;

/// <summary>
/// Two clusters differ only in what other users have stored. One user sends the same random requests to every RPC and
/// route of both, and must get the same responses. Both get the same number of writes, so even revisions must match.
/// </summary>
public sealed class NonInterferenceTests : IAsyncLifetime
{
    // These routes describe the member or the whole store, and must reveal no key, value or label of another user.
    private static readonly Regex AboutMember = new(
        "^/(status|metrics|members|leader|info)|/(Status|MemberList)$|^/v3/(maintenance/status|cluster/member/list)");

    // Matches the response fields that may differ between the two clusters because they depend on the member or on
    // timing. writeIdFloor is one of them because it holds a log index.
    private static readonly Regex Incidental = new(
        """
        "(cluster_?id|member_?id|raft_?term|index|writeIdFloor|ttl|remaining|lastLinearizableUnixMs)":[ ]?"?\w+
        |"(unixMs|time|(resolved|oldest)(Time|UnixMs)|nowUnixMs)":[ ]?"?[\w:.-]+
        |127\.0\.0\.1:\d+
        """,
        RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace);

    private readonly World[] _worlds = [new(0), new(1)];
    private int _alteredCursors;

    public Task InitializeAsync() => Task.WhenAll(_worlds.Select(static world => world.StartAsync()));

    public Task DisposeAsync() => Task.WhenAll(_worlds.Select(static world => world.Secured.DisposeAsync()));

    [Fact]
    [Trait("Tier", "Extended")]
    public Task Responses_do_not_depend_on_the_state_of_other_users() => RunAsync(seed: 1, rounds: 8);

    [Theory]
    [Trait("Tier", "Nightly")]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public Task Responses_reveal_nothing_about_other_users_with_more_seeds(int seed) => RunAsync(seed, rounds: 40);

    private async Task RunAsync(int seed, int rounds)
    {
        await using var tables = await ApiUnderTest.StartAsync();
        var random = new Random(seed);
        var requests = new TenantRequests(random);
        for (var round = 0; round < rounds; round++)
        {
            foreach (var world in _worlds)
            {
                requests.RevisionMax = await world.RunOtherUsersAsync(new TenantRequests(random), round);
            }

            var pins = _worlds.Select(static world => world.PinsOfOthers).ToList();
            foreach (var name in tables.Grpc.Methods.Select(static method => method.FullName).Order())
            {
                // Send an RPC that needs the root role only in the first round. The tested user is always denied, so
                // more random requests would test nothing new.
                if (round == 0
                    || RpcTable.Operations[name].Access is not (Access.Admin or Access.Root or Access.Anyone))
                {
                    await CompareRpcAsync(name, requests);
                }
            }

            foreach (var route in tables.Api.Routes.All.Where(route => round == 0 || !AboutMember.IsMatch(route.Path)))
            {
                foreach (var verb in route.Allowed.Split(", ").Except(["HEAD", "OPTIONS"]))
                {
                    await CompareRouteAsync(verb, route.Path, requests);
                }
            }

            Assert.Equal(pins, _worlds.Select(static world => world.PinsOfOthers));
        }

        Assert.InRange(_alteredCursors, rounds, int.MaxValue);
    }

    private async Task CompareRpcAsync(string name, TenantRequests requests)
    {
        var method = OddRpcs.Descriptors[name];
        var request = requests.Message(method);
        await CompareAsync(name, request, world => world.CallAsync(name, method, request));
        if (RpcTable.Paths.Keys.Order().FirstOrDefault(path => RpcTable.FindMethod($"/v3/{path}") == name)
            is { } gateway)
        {
            var json = JsonFormatter.Default.Format(requests.Message(method));
            await CompareAsync($"/v3/{gateway}", json, world => world.SendAsync("POST", $"/v3/{gateway}", json));
        }
    }

    private async Task CompareRouteAsync(string verb, string path, TenantRequests requests)
    {
        var ((target, body), id) = (requests.Http(verb, path), requests.RequestId());
        var response = await CompareAsync(target, (verb, body, id), world => world.SendAsync(verb, target, body, id));
        var cursor = Regex.Match(response, "\"cursor\":\"(.+?)\"").Groups[1];
        var headBytes = path switch { "/range" => 12, "/history" or "/diff" => 32, _ => 0 };
        foreach (var key in headBytes > 0 && cursor.Success ? TenantRequests.TheirKeys.Append("shop0") : [])
        {
            // Keep the cursor's header (revisions and a checksum), and replace the key that follows it.
            var altered = $"{target}&cursor=" + Base64Url.EncodeToString(
                [.. Base64Url.DecodeFromChars(cursor.Value).AsSpan(0, headBytes), .. Encoding.UTF8.GetBytes(key)]);
            await CompareAsync(altered, key, world => world.SendAsync(verb, altered, body));
            _alteredCursors++;
        }
    }

    private async Task<string> CompareAsync(string target, object request, Func<World, Task<string>> send)
    {
        var responses = await Task.WhenAll(_worlds.Select(send));
        var (one, other) = (Incidental.Replace(responses[0], "$1"), Incidental.Replace(responses[1], "$1"));
        var isSame = AboutMember.IsMatch(target) ? !Regex.IsMatch(one + other, "them/|hidden") : one == other;
        var hasFailed = Regex.IsMatch(one, "^Internal |\"internal|internal server error|thrown by handler");
        Assert.True(isSame && !hasFailed, $"{target} {request}\n{one}\n{other}");
        return one;
    }

    private sealed class World(int number)
    {
        private static readonly Marshaller<byte[]> Raw = new(static bytes => bytes, static bytes => bytes);

        private Metadata _shop = [];
        private Metadata _them = [];

        public SecuredNode Secured { get; } = new();

        public string PinsOfOthers
        {
            get
            {
                using var view = Secured.Node.Server.Member.OpenView();
                return string.Join(' ', view.Claims.Claims
                    .Where(static claim => claim.Terms.Label == "hidden pin").Select(static claim => claim.GrantedAt));
            }
        }

        private Transactions.TransactionsClient Txns => new(Secured.Channel);

        public async Task StartAsync()
        {
            await Secured.InitializeAsync();
            (_shop, _them) = (await Secured.AddUserAsync("shop"), await Secured.AddUserAsync("them"));
            await Secured.AddUserAsync($"hidden{number}");
            await Secured.Auth.RoleGrantPermissionAsync(
                new() { Name = "shop", Perm = new() { Key = Bytes("zoo/"), RangeEnd = Bytes("zoo0") } }, Secured.Root);
            await Secured.Lease.LeaseGrantAsync(new() { ID = 100 + number, TTL = 3600 }, _them);
            await new Protocol.Lock.LockClient(Secured.Channel)
                .LockAsync(new() { Name = Bytes($"them/lock{number}"), Lease = 100 + number }, _them);
        }

        /// <summary>
        /// Makes the other users' writes, which differ between the two clusters. Then restores the tested user's keys
        /// and returns the revision.
        /// </summary>
        public async Task<long> RunOtherUsersAsync(TenantRequests random, int round)
        {
            var id = random.Pick(1UL, 2UL, 3UL, 4UL);
            var write = new Write
            {
                Key = Bytes(random.Pick(TenantRequests.TheirKeys)),
                Value = Bytes($"{random.Value()} hidden"),
                Lease = random.Pick(0, 100 + number),
            };
            await Txns.CommitAsync(
                new() { Puts = { write }, RequestId = Bytes($"id{(2 * round) + number}"), Label = "hidden" }, _them);
            await Txns.PinAsync(new() { TransactionId = id, Label = "hidden pin" }, _them);
            await Txns.ReserveAsync(
                new() { TransactionId = id, Spans = { new KeySpan { Key = Bytes($"them/held{id}") } } }, _them);

            var writes = TenantRequests.OwnKeys.Select(static key => (Key: key, Value: key[^1..]))
                .Append((Key: random.Pick(TenantRequests.AdjacentKeys), Value: random.Value()))
                .Append((Key: random.Pick(TenantRequests.AdjacentKeys), Value: random.Value()))
                .Select(static pair => new Write { Key = Bytes(pair.Key), Value = Bytes(pair.Value) });
            var revision = (await Txns.CommitAsync(new() { Puts = { writes } }, Secured.Root)).Revision;
            await WaitForStatusAsync();
            return revision;
        }

        public async Task<string> CallAsync(string name, MethodDescriptor descriptor, IMessage request)
        {
            var method = new Method<byte[], byte[]>(
                MethodType.ServerStreaming, name.Split('/')[1], descriptor.Name, Raw, Raw);
            using var call = Secured.Channel.CreateCallInvoker().AsyncServerStreamingCall(
                method, null, new(_shop, DateTime.UtcNow.AddMinutes(1)), request.ToByteArray());
            var text = new StringBuilder();
            try
            {
                await foreach (var bytes in call.ResponseStream.ReadAllAsync())
                {
                    var response = descriptor.OutputType.Parser.ParseFrom(bytes);
                    text.Append(response);
                    if (descriptor.IsServerStreaming
                        && response is not WatchResponse { Created: true, Canceled: false })
                    {
                        break;
                    }
                }

                // Release the reservation, or the user's next write would wait for it to expire.
                if (request is ReserveRequest reserve)
                {
                    await Txns.ReleaseAsync(new() { TransactionId = reserve.TransactionId }, _shop);
                }
            }
            catch (RpcException failed) when (failed.StatusCode != StatusCode.DeadlineExceeded)
            {
                text.Append($"{failed.StatusCode} {failed.Status.Detail} ")
                    .Append(Encoding.UTF8.GetString(failed.Trailers.GetValueBytes("quorate-message-bin") ?? []));
            }

            await WaitForStatusAsync();
            return text.ToString();
        }

        public async Task<string> SendAsync(string verb, string target, string body, string? requestId = null)
        {
            using var request = new HttpRequestMessage(new HttpMethod(verb), target);
            request.Content = verb is "POST" or "PUT" ? new StringContent(body) : null;
            request.Headers.Authorization = new("Bearer", _shop.GetValue("token"));
            if (verb != "GET" && requestId is not null)
            {
                request.Headers.Add("Idempotency-Key", requestId);
            }

            using var response = await Secured.Node.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
            using var reader = new StreamReader(await response.Content.ReadAsStreamAsync());
            var text = await ReadBodyAsync(reader, target, response).WaitAsync(TimeSpan.FromMinutes(1));
            await WaitForStatusAsync();
            var isReplayed = response.Headers.Contains("Quorate-Replayed");
            return $"{response.StatusCode} {response.Headers.ETag} {isReplayed} {text}";
        }

        // Reads a response body. For an event stream, returns only the first event that contains a key.
        private static async Task<string?> ReadBodyAsync(StreamReader body, string target, HttpResponseMessage response)
        {
            if (response.Content.Headers.ContentType?.MediaType != "text/event-stream")
            {
                return Regex.IsMatch(target, "^/v3/") ? await body.ReadLineAsync() : await body.ReadToEndAsync();
            }

            string? line;
            do
            {
                line = await body.ReadLineAsync();
            }
            while (line?.Contains("\"key\"") == false);
            return line;
        }

        // Waits until the member's status shows the store's current revision. Some response headers take their revision
        // from that status, which can lag behind a completed write.
        private Task WaitForStatusAsync() => Wait.UntilAsync(() =>
        {
            using var view = Secured.Node.Server.Member.OpenView();
            return Secured.Node.Server.Services.Cluster.Status.Revision == view.Revision;
        });
    }
}
