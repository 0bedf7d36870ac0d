using System.Collections.Concurrent;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Quorate.Server.Tests.Nodes;

namespace Quorate.Server.Tests.OddRequests;

/// <summary>A real node that receives fuzzed requests, with a gRPC channel to it and its log output.</summary>
internal sealed class OddNode : IAsyncDisposable
{
    private const int SnapshotTaken = 1010;
    private const int SnapshotReceived = 1011;
    private const int DrainCutShort = 2004;
    private readonly ConcurrentQueue<string> _faults;
    private GrpcChannel? _channel;
    private ulong _snapshotIndex;

    /// <param name="running">The node, not started yet.</param>
    /// <param name="faults">Gets every logged exception, and every request that outlives the node.</param>
    public OddNode(RunningNode running, ConcurrentQueue<string> faults)
    {
        (Running, _faults) = (running, faults);
        running.Log = new TestLog(onRecord: OnRecord);
        running.SnapshotCount = 100;

        // Use a short timeout, because many fuzzed requests wait for a revision that is never reached.
        running.RequestTimeout = TimeSpan.FromMilliseconds(200);
    }

    public RunningNode Running { get; }

    public CallInvoker Channel { get; private set; } = null!;

    /// <summary>The last log index in the node's newest snapshot.</summary>
    public ulong SnapshotIndex => Volatile.Read(ref _snapshotIndex);

    /// <summary>Starts the node, or restarts it.</summary>
    public async Task StartAsync()
    {
        _channel?.Dispose();
        await Running.StopAsync();
        await Running.StartAsync();
        _channel = GrpcChannel.ForAddress(Running.ClientUrl, new GrpcChannelOptions { MaxReceiveMessageSize = null });
        Channel = _channel.CreateCallInvoker();
    }

    public async ValueTask DisposeAsync()
    {
        _channel?.Dispose();
        await Running.DisposeAsync();
    }

    private void OnRecord(FakeLogRecord record)
    {
        if (record.Id.Id is SnapshotTaken or SnapshotReceived)
        {
            Volatile.Write(ref _snapshotIndex, ulong.Parse(record.GetStructuredStateValue("Last")!));
        }
        else if (record.Level >= LogLevel.Error || record.Id.Id == DrainCutShort
            || (record.Exception is not null && record.Level == LogLevel.Warning))
        {
            _faults.Enqueue($"{Running.Name} logged: {record.Message} {record.Exception}");
        }
    }
}
