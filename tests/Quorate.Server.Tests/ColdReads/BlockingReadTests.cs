using System.Runtime.CompilerServices;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Node;
using Quorate.Server.Services;

namespace Quorate.Server.Tests.ColdReads;

/// <summary>
/// A read fails if it would block an I/O thread or the node loop. The request then retries the read on a thread that
/// may block.
/// </summary>
public sealed class BlockingReadTests(ColdCluster.OfOne cluster) : IClassFixture<ColdCluster.OfOne>
{
    [Fact]
    public void Read_that_needs_the_disk_throws_on_a_thread_that_must_not_block()
    {
        using var view = cluster.Node.Server.Member.OpenView();
        using var burst = Burst.Begin();

        Assert.Throws<BlockingReadException>(() => view.TryGet("page/20"u8, out _));
    }

    [Fact]
    public async Task Read_that_unexpectedly_needs_the_disk_is_queued_instead_of_blocking_the_caller()
    {
        var scheduler = new ManualScheduler();
        var values = new ValueReads(scheduler, TimeProvider.System, NullLogger.Instance);
        var options = new CallOptions(Deadline.After(TimeProvider.System, TimeSpan.FromMinutes(1)), Caller.Node);
        using var view = cluster.Node.Server.Member.OpenView();

        var reading = values.RunAsync(
            isCold: false, view,
            static Outcome<string> (of) =>
                of.TryGet("cold"u8, out var kv) ? Encoding.UTF8.GetString(kv.Value.Span) : "",
            options);

        Assert.False(reading.IsCompleted);
        Assert.Equal([WorkKind.Lookup, WorkKind.Brief], scheduler.RunAll());
        Assert.Equal("on disk", (await reading).Value);
    }

    [Fact]
    public async Task Get_that_reads_from_disk_reserves_memory_for_its_value()
    {
        using var memory = new MemoryReservation(new MemoryAccount(new MemoryBudget(1 << 30)));
        var options = new CallOptions(Deadline.After(TimeProvider.System, TimeSpan.FromMinutes(1)), Caller.Node);

        await cluster.Node.Server.Services.Kv.GetAsync("page/08"u8.ToArray(), options with { Memory = memory });

        Assert.Equal(4096, memory.Bytes);
    }

    [Fact]
    public async Task Memory_reserved_by_a_read_counts_as_unsent_bytes_while_the_read_waits_for_the_disk()
    {
        using var memory = new MemoryReservation(new MemoryAccount(new MemoryBudget(1 << 30)));
        var (scheduler, unsent) = (new ManualScheduler(), new SendBacklog(memory.Account));
        var values = new ValueReads(scheduler, TimeProvider.System, NullLogger.Instance);
        var options = new CallOptions(Deadline.After(TimeProvider.System, TimeSpan.FromMinutes(1)), Caller.Node);
        memory.Resize(1 << 20);

        var reading = values.RunAsync(
            isCold: true, "", static Outcome<string> (text) => text, options with { Memory = memory, Unsent = unsent });

        Assert.True(unsent.AreMany);
        scheduler.RunAll();
        await reading;
        Assert.Equal(0, unsent.Bytes);
    }

    /// <summary>Makes blocking reads fail on I/O threads and in the node loop, for all tests in this project.</summary>
    [ModuleInitializer]
    internal static void EnableCheck() => BlockingReads.IsStrict = true;

    private sealed class ManualScheduler : WorkScheduler
    {
        private readonly Queue<(WorkKind Kind, Action Work)> _queue = [];

        public override void Queue(WorkKind kind, Action work) => _queue.Enqueue((kind, work));

        public List<WorkKind> RunAll()
        {
            List<WorkKind> kinds = [];
            while (_queue.TryDequeue(out var next))
            {
                kinds.Add(next.Kind);
                next.Work();
            }

            return kinds;
        }
    }
}
