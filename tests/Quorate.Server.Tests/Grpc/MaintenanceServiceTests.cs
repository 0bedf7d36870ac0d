using System.Security.Cryptography;
using Grpc.Core;
using Quorate.Protocol;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Grpc;

/// <summary>The parts of the Maintenance service that cannot be compared with etcd 3.4.</summary>
public sealed class MaintenanceServiceTests(GrpcNode node) : IClassFixture<GrpcNode>
{
    private readonly Maintenance.MaintenanceClient _maintenance = new(node.Channel);

    [Fact]
    public async Task Snapshot_stream_has_the_correct_size_and_digest_despite_concurrent_writes()
    {
        for (var i = 0; i < 4; i++)
        {
            await node.PutAsync("large", new string('x', 1 << 20));
        }

        using var call = _maintenance.Snapshot(new SnapshotRequest());
        Assert.True(await call.ResponseStream.MoveNext());
        var first = call.ResponseStream.Current;
        await node.Kv.CompactAsync(new CompactionRequest { Revision = await node.PutAsync("large", "") });
        SnapshotResponse[] pieces = [first, .. await call.ResponseStream.ReadAllAsync().ToListAsync()];

        byte[] file = [.. pieces[..^1].SelectMany(static piece => piece.Blob.ToByteArray())];
        Assert.InRange(file.Length, 4 << 20, 5 << 20);
        Assert.Equal(SHA256.HashData(file), pieces[^1].Blob.ToByteArray());
        Assert.All(pieces, (piece, i) => Assert.Equal(
            (Math.Max(0, file.Length - ((i + 1) * 32768)), "3.7.0"), ((int)piece.RemainingBytes, piece.Version)));
    }

    [Fact]
    public async Task Status_has_the_etcd_3_7_fields_and_a_nonzero_database_size()
    {
        var status = await _maintenance.StatusAsync(new StatusRequest());

        Assert.Equal(("3.7.0", "3.7.0", false), (status.Version, status.StorageVersion, status.DowngradeInfo.Enabled));
        Assert.InRange(status.DbSizeInUse, 1, status.DbSize);
    }

    [Fact]
    public async Task Hash_depends_on_the_content()
    {
        var before = await _maintenance.HashAsync(new HashRequest());
        var again = await _maintenance.HashAsync(new HashRequest());
        await node.PutAsync("hashed", "1");

        Assert.Equal(before.Hash, again.Hash);
        Assert.NotEqual(before.Hash, (await _maintenance.HashAsync(new HashRequest())).Hash);
    }

    [Theory]
    [InlineData(1, 257)]
    [InlineData(9, 1)]
    public async Task Alarm_or_action_that_does_not_exist_is_refused(int action, int type)
    {
        var request = new AlarmRequest { Action = (AlarmRequest.Types.AlarmAction)action, Alarm = (AlarmType)type };

        Assert.Equal(StatusCode.InvalidArgument, (await RefusalOfAsync(_maintenance.AlarmAsync(request))).Code);
    }
}
