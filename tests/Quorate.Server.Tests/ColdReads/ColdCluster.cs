using System.Text;
using Grpc.Net.Client;
using Quorate.Protocol;
using Quorate.Server.Tests.Nodes;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.ColdReads;

/// <summary>A real cluster for testing reads of values from disk. Its leader has a <see cref="SlowDisk"/>.</summary>
public abstract class ColdCluster : IAsyncLifetime
{
    public const int PageKeys = 40;

    private readonly RunningNode[] _nodes;

    protected ColdCluster(params string[] names)
    {
        _nodes = RunningNode.Cluster(names);
        (Node.Files, Node.Log, Node.SnapshotCount) = (Disk, Log, 10);
        Channel = GrpcChannel.ForAddress(Node.ClientUrl);
        Kv = new KV.KVClient(Channel);
    }

    public GrpcChannel Channel { get; }

    public KV.KVClient Kv { get; }

    internal SlowDisk Disk { get; } = new();

    internal TestLog Log { get; } = new();

    internal RunningNode Node => _nodes[0];

    public async Task InitializeAsync()
    {
        await RunningNode.StartWithStableLeaderAsync(_nodes);

        (string Key, string Value)[] pairs =
        [
            .. ValueReaders.All.Select(static api => (ValueReaders.KeyOf(api), ValueReaders.ValueOf(api))),
            .. Enumerable.Range(0, 600).Select(static at => ($"large-range/2{at}", "x")),
            .. Enumerable.Range(0, PageKeys).Select(static at => ($"page/{at:D2}", $"page-{at}.".PadRight(4096))),
            ("sorted/2", "z"), ("warm", "resident"), ("cold", "on disk"), ("lock/1", "holder"),
        ];
        foreach (var some in pairs.Chunk(128))
        {
            var puts = some.Select(static pair => new PutRequest { Key = Bytes(pair.Key), Value = Bytes(pair.Value) });
            await Kv.TxnAsync(new() { Success = { puts.Select(static put => new RequestOp { RequestPut = put }) } });
        }

        await FlushAsync();
    }

    /// <summary>Waits until all values are in segment files.</summary>
    public Task FlushAsync() => Wait.UntilAsync(async () =>
    {
        // Appends log entries that change nothing, until they trigger a checkpoint.
        await Kv.DeleteRangeAsync(new() { Key = Bytes("absent") });
        using var view = Node.Server.Member.OpenView();
        return view.Stats is { Segments: > 0, UnflushedBytes: 0 };
    });

    /// <summary>Flips a bit of a stored value in its segment file.</summary>
    public void Flip(string value, int skip = 0)
    {
        var paths = Directory.GetFiles(Node.MemberOptions.DataDirectory!, "*.seg", SearchOption.AllDirectories);
        foreach (var path in paths)
        {
            using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
            var bytes = new byte[RandomAccess.GetLength(file)];
            RandomAccess.Read(file, bytes, 0);
            if (bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(value)) is >= 0 and var at)
            {
                RandomAccess.Write(file, [(byte)(bytes[at + skip] ^ 1)], at + skip);
                return;
            }
        }

        Assert.Fail($"{value} is in no segment");
    }

    public async Task DisposeAsync()
    {
        Disk.Release();
        Channel.Dispose();
        await RunningNode.DisposeAllAsync(_nodes);
    }

    public sealed class OfOne() : ColdCluster("n1");

    public sealed class Scrubbing : ColdCluster
    {
        public Scrubbing()
            : base("n1") => Node.ScrubRest = TimeSpan.FromMilliseconds(50);
    }

    public sealed class OfThree() : ColdCluster("n1", "n2", "n3");
}
