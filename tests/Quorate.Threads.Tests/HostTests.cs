using System.Reflection;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Node.Tests.Peer;
using Quorate.Storage;

namespace Quorate.Threads.Tests;

/// <summary>
/// A complete node with all threads. Ticks stop once it is the leader, so they cannot hide a lost
/// wakeup between threads.
/// </summary>
public sealed class HostTests
{
    [Fact]
    public void Every_request_completes_in_any_thread_order() => RunSeeds(first: 1, last: 10);

    [Fact]
    [Trait("Tier", "Simulator")]
    public void Every_request_completes_under_a_large_sample_of_thread_schedules() => RunSeeds(first: 11, last: 150);

    private static void RunSeeds(int first, int last)
    {
        for (var seed = first; seed <= last; seed++)
        {
            Schedule.Run(seed, () => Serve(seed));
        }
    }

    [Fact]
    public void The_seeded_scheduler_controls_every_thread_and_signal()
    {
        const BindingFlags all = BindingFlags.Instance | BindingFlags.Static | BindingFlags.NonPublic;
        Type[] real =
        [
            typeof(System.Threading.Thread), typeof(WaitHandle), typeof(System.Threading.ManualResetEventSlim),
        ];

        Assert.DoesNotContain(
            typeof(HostRunner).Assembly.GetTypes().SelectMany(static type => type.GetFields(all)),
            field => field.DeclaringType!.Namespace == "Quorate.Node"
                && Array.Exists(real, type => type.IsAssignableFrom(field.FieldType)));
    }

    [Fact]
    public void Request_wakes_the_sleeping_tick_thread_in_any_thread_order() => RunTickerSeeds(first: 1, last: 5);

    [Fact]
    [Trait("Tier", "Simulator")]
    public void Request_wakes_the_sleeping_tick_thread_with_more_seeds() => RunTickerSeeds(first: 6, last: 30);

    private static void RunTickerSeeds(int first, int last)
    {
        for (var seed = first; seed <= last; seed++)
        {
            Schedule.Run(seed, () => WakeTicker(seed));
        }
    }

    // The status shows a write only after the next tick, which never comes if the tick thread oversleeps.
    private static void WakeTicker(int seed)
    {
        var (host, runner, clock) = Start(seed);
        for (var round = 0; round < 3; round++)
        {
            for (var tick = 0; host.Member.IdleTicks < 3; tick++)
            {
                Assert.True(tick < 10_000, "it does not become idle");
                AwaitTick();
            }

            var put = Put(host, $"{round}");
            Schedule.WaitUntil(() => put.Times > 0, "the put");
            AwaitTick();
        }

        runner.DisposeAsync().AsTask().Wait();

        void AwaitTick()
        {
            Schedule.WaitForOthers();
            var (now, ticks) = (host.Member.Now, 1 + host.Member.IdleTicks);
            clock.Now += ticks * TimeSpan.FromMilliseconds(10);
            Schedule.WaitForOthers();
            Assert.Equal(now + ticks, host.Member.Now);
        }
    }

    private static (NodeHost Host, HostRunner Runner, ManualClock Clock) Start(int seed)
    {
        var options = new MemberOptions
        {
            Name = "n1",
            DataDirectory = "data",
            InitialCluster = [new StartMember("n1", ["http://n1:2380"])],
            SegmentBytes = 16 * 1024,
            SnapshotCount = 5,
            KeepEntries = 0,
        };
        var host = NodeHost.Start(options, SeamsOf(seed), TimeProvider.System);
        var clock = new ManualClock();
        var runner = HostRunner.Start(host, options, clock);
        for (var tick = 0; host.Raft.Role != Quorate.Raft.RaftRole.Leader; tick++)
        {
            Assert.True(tick < 100_000, "it does not lead");
            host.Tick();
        }

        return (host, runner, clock);
    }

    private static void Serve(int seed)
    {
        var (host, runner, _) = Start(seed);
        var clients = new Thread[3];
        for (var client = 0; client < clients.Length; client++)
        {
            var number = client;
            clients[client] = new Thread(() => Ask(host, number)) { Name = $"client {client}" };
            clients[client].Start();
        }

        foreach (var client in clients)
        {
            client.Join();
        }

        var last = Put(host, "last");
        runner.DisposeAsync().AsTask().Wait();
        Assert.Equal(1, last.Times);
    }

    private static void Ask(NodeHost host, int client)
    {
        for (var at = 0; at < 4; at++)
        {
            // One of each client's puts is large, which makes the node hand it to the apply thread. The small puts
            // before and after that handoff must complete too.
            var put = Put(host, $"{client} {at}", valueBytes: at == client ? 40_000 : 100);
            Schedule.WaitUntil(() => put.Times > 0, $"put {at}");
            Assert.True(put.IsDone);

            var read = new Answer();
            host.Member.ReadIndex(1_000_000, read);
            Schedule.WaitUntil(() => read.Times > 0, $"read {at}");
            Assert.True(read.IsDone);
            using var view = host.Member.OpenView();
            Assert.True(view.TryGet(Encoding.UTF8.GetBytes($"{client} {at}"), out _));
        }
    }

    private static Answer Put(NodeHost host, string key, int valueBytes = 100)
    {
        var answer = new Answer();
        var command = new PutCommand(Encoding.UTF8.GetBytes(key), new byte[valueBytes]);
        host.Member.Propose(CommandCodec.ToBytes(command), 1_000_000, answer);
        return answer;
    }

    private static MemberSeams SeamsOf(int seed) => new()
    {
        Files = new MemoryFileSystem(),
        LogDisk = static listener => new LogThread(listener),
        Transport = new Nowhere(),
        Random = new TestRandom((ulong)seed),
        Loggers = NullLoggerFactory.Instance,
        State = new StateMachineOptions { ChunkBytes = 1024, RetiredNodesMax = 1, PoisonFreedMemory = true },
    };

    private sealed class Answer : IProposalWaiter, IReadWaiter
    {
        public int Times { get; private set; }

        public bool IsDone { get; private set; }

        public void Completed(in ProposeOutcome outcome) => Told(outcome.IsDone);

        public void Completed(in ReadOutcome outcome) => Told(outcome.Confirmed);

        private void Told(bool isDone)
        {
            Times++;
            IsDone = isDone;
        }
    }

    /// <summary>A single node has no peers.</summary>
    private sealed class Nowhere : IPeerTransport
    {
        public void Listen(Func<IPeerConnection, IPeerConnectionHandler?> accept)
        {
        }

        public void Dial(string peerUrl, IPeerConnectionHandler handler) =>
            throw new InvalidOperationException($"a lone node dials {peerUrl}");
    }
}
