using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Protocol;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Streams;

/// <summary>
/// Starts long-lived calls. A name such as <c>gateway Watch hasleader</c> gives the transport, the method, and whether
/// the call requires a leader. Watch calls watch the key <c>chair/0</c>; Lock and Campaign queue under <c>lock/</c>.
/// </summary>
internal sealed class LongCallClient(string url, CallInvoker inProcess) : IDisposable
{
    public static readonly string[] Transports = ["gRPC", "gateway", "in-process"];

    private readonly CancellationTokenSource _patience = new(TimeSpan.FromMinutes(2));
    private readonly GrpcChannel _channel = GrpcChannel.ForAddress(url);
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(url) };

    public static bool IsWait(string name) => name.Split(' ')[1] is "Lock" or "Campaign";

    public LongCall Begin(string name, long lease)
    {
        var words = name.Split(' ');
        var (invoker, wantsLeader) = (words[0] == "gRPC" ? _channel.CreateCallInvoker() : inProcess, words.Length > 2);
        var options = new CallOptions(wantsLeader ? [new("hasleader", "true")] : [], null, _patience.Token);
        var watch = new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Bytes("chair/0") } };
        var observe = new LeaderRequest { Name = Bytes("chair") };
        var lockRequest = new LockRequest { Name = Bytes("lock"), Lease = lease };
        var campaign = new CampaignRequest { Name = Bytes("lock"), Lease = lease };
        return new LongCall(words[1], lease, call => (words[0], words[1]) switch
        {
            ("GET", _) => ReadEventsAsync(call),
            ("gateway", "Watch") => TalkJsonAsync(call, "watch", watch, wantsLeader),
            ("gateway", "Observe") => TalkJsonAsync(call, "election/observe", observe, wantsLeader),
            ("gateway", "LeaseKeepAlive") =>
                TalkJsonAsync(call, "lease/keepalive", new LeaseKeepAliveRequest(), wantsLeader),
            ("gateway", "Lock") => PostAsync("lock/lock", lockRequest),
            ("gateway", _) => PostAsync("election/campaign", campaign),
            (_, "Watch") when words[0] == "gRPC" => TalkBytesAsync(call, invoker, "Watch", "Watch", watch, options),
            (_, "LeaseKeepAlive") when words[0] == "gRPC" =>
                TalkBytesAsync(call, invoker, "Lease", "LeaseKeepAlive", new LeaseKeepAliveRequest(), options),
            (_, "Watch") => TalkAsync(call, new Watch.WatchClient(invoker).Watch(options), watch, Cast<WatchRequest>),
            (_, "LeaseKeepAlive") => TalkAsync(
                call, new Lease.LeaseClient(invoker).LeaseKeepAlive(options), new LeaseKeepAliveRequest(),
                Cast<LeaseKeepAliveRequest>),
            (_, "Observe") =>
                ReadAsync(call, new Election.ElectionClient(invoker).Observe(observe, options).ResponseStream),
            (_, "Lock") => AwaitAsync(new Protocol.Lock.LockClient(invoker).LockAsync(lockRequest, options)),
            _ => AwaitAsync(new Election.ElectionClient(invoker).CampaignAsync(campaign, options)),
        });
    }

    public void Dispose()
    {
        _patience.Cancel();
        _channel.Dispose();
        _http.Dispose();
        _patience.Dispose();
    }

    private static T Cast<T>(IMessage? message) => (T)message!;

    private static async Task<string> AwaitAsync<T>(AsyncUnaryCall<T> call)
    {
        await call;
        return LongCall.Succeeded;
    }

    private static async Task<string> ReadAsync<T>(LongCall call, IAsyncStreamReader<T> responses)
    {
        while (await responses.MoveNext(CancellationToken.None))
        {
            call.Received();
        }

        return "closed without an error";
    }

    private static Task<string> TalkBytesAsync(
        LongCall call, CallInvoker invoker, string service, string name, IMessage first, CallOptions options)
    {
        var bytes = Marshallers.Create<byte[]>(static sent => sent, static received => received);
        var method = new Method<byte[], byte[]>(
            MethodType.DuplexStreaming, $"etcdserverpb.{service}", name, bytes, bytes);
        return TalkAsync(
            call, invoker.AsyncDuplexStreamingCall(method, null, options), first,
            static message => message?.ToByteArray() ?? [0xff, 0xff]);
    }

    private static async Task<string> TalkAsync<TRequest, TResponse>(
        LongCall call, AsyncDuplexStreamingCall<TRequest, TResponse> stream, IMessage first,
        Func<IMessage?, TRequest> convert)
    {
        call.SendAsync = message => stream.RequestStream.WriteAsync(convert(message));

        // Ignore a failed send. If the server has already rejected the call, reading the responses gives the error.
        await call.SendAsync(first).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await ReadAsync(call, stream.ResponseStream);
    }

    private static string Describe(JsonElement error) =>
        $"{(StatusCode)error.GetProperty("code").GetInt32()} {error.GetProperty("message").GetString()}";

    private async Task<string> PostAsync(string path, IMessage request)
    {
        using var body = new StringContent($"{request}");
        using var response = await _http.PostAsync($"/v3/{path}", body, _patience.Token);
        return response.IsSuccessStatusCode
            ? LongCall.Succeeded
            : Describe(JsonElement.Parse(await response.Content.ReadAsStringAsync()));
    }

    private async Task<string> TalkJsonAsync(LongCall call, string path, IMessage first, bool wantsLeader)
    {
        using var socket = new ClientWebSocket { Options = { Proxy = null } };
        socket.Options.SetRequestHeader("Grpc-Metadata-hasleader", wantsLeader ? "true" : "false");
        await socket.ConnectAsync(new Uri($"ws://{new Uri(url).Authority}/v3/{path}"), _patience.Token);
        call.SendAsync = message => socket.SendAsync(
            Encoding.UTF8.GetBytes(message?.ToString() ?? "nonsense"), WebSocketMessageType.Text, true, default);
        await call.SendAsync(first).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var buffer = new byte[1 << 16];
        while (await socket.ReceiveAsync(buffer, _patience.Token) is { Count: > 0 and var length })
        {
            if (JsonElement.Parse(buffer.AsSpan(0, length)).TryGetProperty("error", out var error))
            {
                return Describe(error);
            }

            call.Received();
        }

        return "closed without an error";
    }

    private async Task<string> ReadEventsAsync(LongCall call)
    {
        using var response = await _http.GetAsync(
            "/watch?prefix=chair/", HttpCompletionOption.ResponseHeadersRead, _patience.Token);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync());
        var isError = !response.IsSuccessStatusCode;
        while (await lines.ReadLineAsync(_patience.Token) is { } line)
        {
            if (isError)
            {
                return JsonElement.Parse(line[line.IndexOf('{')..]).GetProperty("code").GetString()!;
            }

            isError = line == "event: error";
            if (line.StartsWith("id:", StringComparison.Ordinal))
            {
                call.Received();
            }
        }

        return "closed without an error";
    }
}

/// <summary>One call of a <see cref="LongCallClient"/>.</summary>
internal sealed class LongCall
{
    public const string Succeeded = "succeeded";

    private readonly Channel<bool> _responses = Channel.CreateUnbounded<bool>();
    private readonly string _method;

    public LongCall(string method, long lease, Func<LongCall, Task<string>> run)
    {
        (_method, Lease) = (method, lease);
        Ended = RunAsync(run);
        Started = method is "Lock" or "Campaign" ? Task.CompletedTask : NextAsync();
    }

    public long Lease { get; }

    /// <summary>Completes with a stream's first response.</summary>
    public Task Started { get; }

    /// <summary>The error that ended the call.</summary>
    public Task<string> Ended { get; }

    /// <summary>Sends a request on the stream; null sends something undecodable.</summary>
    public Func<IMessage?, Task> SendAsync { get; set; } = static _ => throw new InvalidOperationException();

    public void Received() => _responses.Writer.TryWrite(true);

    public Task SendGarbageAsync() => SendAsync(null);

    public Task RenewAsync(long lease) => SendAsync(new LeaseKeepAliveRequest { ID = lease });

    /// <summary>Waits for the stream's next response. Returns false if the stream ends first.</summary>
    public async Task<bool> IsServedAsync()
    {
        await (_method == "LeaseKeepAlive" ? RenewAsync(0) : Task.CompletedTask);
        return await NextAsync();
    }

    private async Task<bool> NextAsync() =>
        await _responses.Reader.WaitToReadAsync() && _responses.Reader.TryRead(out _);

    private async Task<string> RunAsync(Func<LongCall, Task<string>> run)
    {
        try
        {
            return await run(this);
        }
        catch (RpcException error)
        {
            return $"{error.StatusCode} {error.Status.Detail}";
        }
        catch (OperationCanceledException)
        {
            return "silent";
        }
        finally
        {
            _responses.Writer.Complete();
        }
    }
}
