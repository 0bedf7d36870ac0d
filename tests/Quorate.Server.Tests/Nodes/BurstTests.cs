using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Protocol;
using Quorate.Server.Services;
using Quorate.Server.Tests.Grpc;
using Quorate.Storage;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Nodes;

/// <summary>A member with 128 MiB, under bursts and backups that need more than its transient memory.</summary>
[Trait("Tier", "Extended")]
public sealed class BurstTests
{
    private const long MiB = 1 << 20, LimitBytes = 128 * MiB;

    private static readonly byte[] Value = new byte[500_000];

    [Fact]
    public async Task While_a_checkpoint_hangs_puts_wait_until_their_deadline_but_deletes_and_renewals_continue()
    {
        using var diskWorks = new ManualResetEventSlim();
        var grpc = await StartAsync(node =>
        {
            node.MemoryLimitBytes = LimitBytes;
            node.Files = new FaultyDisk(new RealFileSystem(), call =>
            {
                if (call.Operation == DiskOperation.Create && call.Path.Contains(".seg", StringComparison.Ordinal))
                {
                    diskWorks.Wait();
                }
            });
        });
        try
        {
            var lease = await grpc.Lease.LeaseGrantAsync(new LeaseGrantRequest { TTL = 600 });
            var burstBytes = new Node.MemoryPlan(grpc.Node.MemberOptions, LimitBytes).BurstBytes;
            var accepted = 0;
            while (StatsOf(grpc).PendingBytes < burstBytes)
            {
                await PutLargeAsync(grpc, $"{accepted++}");
            }

            var late = await grpc.Node.SendAsync(HttpMethod.Put, "/key/late?timeout=50ms", Value);
            Assert.Equal((HttpStatusCode.TooManyRequests, "not_done"), (late.Status, late.Outcome));

            var waiting = grpc.Node.SendAsync(HttpMethod.Put, "/key/waiting?timeout=60s", Value);
            Assert.Equal(1, (await grpc.Kv.DeleteRangeAsync(new DeleteRangeRequest { Key = Bytes("0") })).Deleted);
            using var renewals = grpc.Lease.LeaseKeepAlive();
            await renewals.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = lease.ID });
            Assert.True(await renewals.ResponseStream.MoveNext());
            await Wait.UntilAsync(() => HasLogged(grpc, "a checkpoint is not finishing"));
            Assert.Contains("\"putsStalled\":true", await grpc.Node.Client.GetStringAsync("/status"));
            Assert.False(waiting.IsCompleted);

            diskWorks.Set();
            Assert.Equal(HttpStatusCode.OK, (await waiting).Status);
            Assert.Contains("\"putsStalled\":false", await grpc.Node.Client.GetStringAsync("/status"));
            Assert.Equal(HttpStatusCode.NotFound, (await grpc.Node.GetAsync("/key/late")).Status);
        }
        finally
        {
            diskWorks.Set();
            await grpc.DisposeAsync();
        }
    }

    [Fact]
    public async Task Concurrent_large_puts_that_fit_in_the_memory_budget_are_not_rejected()
    {
        var grpc = await StartAsync(static node => node.Limits = node.Limits with { MemoryBudgetBytes = 32 * MiB });
        try
        {
            for (var round = 0; round < 10; round++)
            {
                await Task.WhenAll(Enumerable.Range(0, 10).Select(key => PutLargeAsync(grpc, $"{key}")));
            }

            Assert.Equal(0, grpc.Node.Server.Services.Memory.Rejections);
        }
        finally
        {
            await grpc.DisposeAsync();
        }
    }

    [Fact]
    [Trait("Tier", "System")]
    public async Task Stalled_backups_that_hold_too_much_are_aborted_and_no_put_fails()
    {
        var grpc = await StartAsync(static node => node.MemoryLimitBytes = 32 * MiB);
        List<OpenBackup> backups = [];
        try
        {
            // Each backup holds the values that awaited a checkpoint when it began, and is never read.
            var deadline = Deadline.After(TimeProvider.System, TimeSpan.FromMinutes(5));
            var options = new Services.CallOptions(deadline, Caller.Node);
            var plan = new Node.MemoryPlan(grpc.Node.MemberOptions, 32 * MiB);
            while (!HasLogged(grpc, "Aborted the backup") && StatsOf(grpc).HeldBytes <= plan.HeadroomBytes + (4 * MiB))
            {
                Assert.InRange(backups.Count, 0, 400);
                await PutLargeAsync(grpc, "large");
                backups.Add((await grpc.Node.Server.Services.Maintenance.OpenBackupAsync(options)).Value);
            }

            await Wait.UntilAsync(() => HasLogged(grpc, "Aborted the backup"));
            Assert.Throws<BackupAbortedException>(() => backups[0].Read(default).Count());
            backups.Skip(1).ToList().ForEach(static backup => backup.Dispose());
            await Wait.UntilAsync(() => StatsOf(grpc).HeldBytes < MiB);
            Assert.False(HasLogged(grpc, "NOSPACE"));

            using var later = new Maintenance.MaintenanceClient(grpc.Channel).Snapshot(new());
            Assert.NotEmpty(await later.ResponseStream.ReadAllAsync().ToArrayAsync());
        }
        finally
        {
            backups.ForEach(static backup => backup.Dispose());
            await grpc.DisposeAsync();
        }
    }

    private static Task<PutResponse> PutLargeAsync(GrpcNode grpc, string key) =>
        grpc.Kv.PutAsync(new PutRequest { Key = Bytes(key), Value = ByteString.CopyFrom(Value) }).ResponseAsync;

    private static bool HasLogged(GrpcNode grpc, string text) =>
        grpc.Node.Log.Lines.Any(line => line.Contains(text, StringComparison.Ordinal));

    private static Mvcc.StateMachineStats StatsOf(GrpcNode grpc)
    {
        using var view = grpc.Node.Server.Member.OpenView();
        return view.Root.Stats;
    }
}
