using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Quorate.Protocol;

namespace Quorate.Cli.Tests.Fakes;

/// <summary>A node that returns the same keys for every range and records requests.</summary>
internal sealed class FakeStore : KV.KVBase, IAsyncDisposable
{
    private static readonly ResponseHeader Header =
        new() { ClusterId = 10, MemberId = 11, Revision = 17, RaftTerm = 3 };

    private readonly ConcurrentQueue<Func<ServerCallContext, Task>> _faults = new();
    private readonly TaskCompletionSource _isAsked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly KeyValue[] _keys;
    private WebApplication _app = null!;

    private FakeStore(KeyValue[] keys) => _keys = keys;

    /// <summary>Completes when the first request arrives.</summary>
    public Task IsAsked => _isAsked.Task;

    /// <summary>The requests, in arrival order.</summary>
    public ConcurrentQueue<IMessage> Seen { get; } = new();

    public string Endpoint => new Uri(_app.Urls.First()).Authority;

    /// <summary>Starts a store in which each value equals its key.</summary>
    public static Task<FakeStore> StartAsync(params string[] keys) =>
        StartAsync([.. keys.Select(key => KeyOf(key, key, modRevision: 5))]);

    public static async Task<FakeStore> StartAsync(KeyValue[] keys)
    {
        var store = new FakeStore(keys);
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.WebHost.ConfigureKestrel(
            kestrel => kestrel.ConfigureEndpointDefaults(listen => listen.Protocols = HttpProtocols.Http2));
        builder.Services.AddGrpc();
        builder.Services.AddSingleton(store);
        store._app = builder.Build();
        store._app.MapGrpcService<FakeStore>();
        await store._app.StartAsync();
        return store;
    }

    /// <summary>A key that was created at revision 2 and is at its third version.</summary>
    public static KeyValue KeyOf(string key, string value, long modRevision) => new()
    {
        Key = ByteString.CopyFromUtf8(key),
        Value = ByteString.CopyFromUtf8(value),
        CreateRevision = 2,
        ModRevision = modRevision,
        Version = 3,
    };

    /// <summary>Describes the last Range request received, for example as <c>a..c limit=3</c>.</summary>
    public string LastRange()
    {
        var range = Seen.OfType<RangeRequest>().Last();
        string[] words =
        [
            Text(range.Key) + (range.RangeEnd.IsEmpty ? "" : $"..{Text(range.RangeEnd)}"),
            range.Limit > 0 ? $"limit={range.Limit}" : "",
            range.Revision > 0 ? $"revision={range.Revision}" : "",
            range.SortOrder > 0 ? $"{range.SortOrder} {range.SortTarget}" : "",
            range.KeysOnly ? "keys" : range.CountOnly ? "count" : "",
            range.Serializable ? "serializable" : "",
        ];
        return string.Join(' ', words.Where(word => word.Length > 0));
    }

    /// <summary>Rejects the next requests with these etcd errors.</summary>
    public FakeStore ThatSays(params string[] refusals) => With(
        [.. refusals.Select(refusal => Refusing(StatusCode.Unavailable, refusal))]);

    /// <summary>Rejects the next request as unimplemented.</summary>
    public FakeStore ThatDoesNotKnow() => With(Refusing(StatusCode.Unimplemented, "unknown service"));

    /// <summary>Accepts the next request and never responds.</summary>
    public FakeStore ThatHangs() => With(context => Task.Delay(Timeout.Infinite, context.CancellationToken));

    /// <summary>Accepts the next request and disconnects without responding, like a node that crashes.</summary>
    public FakeStore ThatHangsUp() => With(context =>
    {
        context.GetHttpContext().Features.GetRequiredFeature<IConnectionLifetimeFeature>().Abort();
        return Task.Delay(Timeout.Infinite, context.CancellationToken);
    });

    public override async Task<RangeResponse> Range(RangeRequest request, ServerCallContext context)
    {
        await TakeAsync(request, context);
        var keys = request.Limit > 0 ? _keys.Take((int)request.Limit) : _keys;
        return new RangeResponse
        {
            Header = Header,
            Kvs = { request.CountOnly ? [] : keys },
            Count = _keys.Length,
            More = request.Limit > 0 && request.Limit < _keys.Length,
        };
    }

    public override async Task RangeStream(
        RangeRequest request, IServerStreamWriter<RangeStreamResponse> answers, ServerCallContext context)
    {
        await TakeAsync(request, context);
        foreach (var part in _keys.Chunk(2))
        {
            await answers.WriteAsync(
                new RangeStreamResponse { RangeResponse = new RangeResponse { Kvs = { part } } });
        }

        await answers.WriteAsync(new RangeStreamResponse
        {
            RangeResponse = new RangeResponse { Header = Header, Count = _keys.Length },
        });
    }

    public override async Task<PutResponse> Put(PutRequest request, ServerCallContext context)
    {
        await TakeAsync(request, context);
        return new PutResponse { Header = Header };
    }

    public override async Task<DeleteRangeResponse> DeleteRange(DeleteRangeRequest request, ServerCallContext context)
    {
        await TakeAsync(request, context);
        return new DeleteRangeResponse
        {
            Header = Header,
            Deleted = _keys.Length,
            PrevKvs = { request.PrevKv ? _keys : [] },
        };
    }

    public override async Task<CompactionResponse> Compact(CompactionRequest request, ServerCallContext context)
    {
        await TakeAsync(request, context);
        return new CompactionResponse { Header = Header };
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    // Drops zero bytes, so that an unbounded range end ("\0") is printed as an empty string.
    private static string Text(ByteString key) => key.ToStringUtf8().Replace("\0", "", StringComparison.Ordinal);

    private static Func<ServerCallContext, Task> Refusing(StatusCode code, string words) =>
        _ => throw new RpcException(new Status(code, words));

    private FakeStore With(params Func<ServerCallContext, Task>[] faults)
    {
        foreach (var fault in faults)
        {
            _faults.Enqueue(fault);
        }

        return this;
    }

    private Task TakeAsync(IMessage request, ServerCallContext context)
    {
        Seen.Enqueue(request);
        _isAsked.TrySetResult();
        return _faults.TryDequeue(out var fault) ? fault(context) : Task.CompletedTask;
    }
}
