using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Simulator;

/// <summary>
/// A simulated machine without faults that runs the real node code. Disk syncs, network sends and applying entries
/// take as long as its <see cref="Site"/> specifies. Everything else takes no time.
/// </summary>
internal sealed class TimedMachine : ISimHost, ILogDisk
{
    private const int TickUs = 10_000;
    private readonly Site _site;
    private readonly EventQueue _events;
    private ILogDiskListener? _log;
    private double _sentAtUs;

    public TimedMachine(Site site, SimNetwork network, MemberOptions options)
    {
        (_site, _events) = (site, network.Events);
        var self = options.InitialCluster.Single(member => member.Name == options.Name);
        var (random, table) = (network.Random.Fork(self.Name), new FaultTable());
        var seams = new MemberSeams
        {
            Files = new SimFileSystem(new SimDisk(random, false, table), Process, new DiskFaults(random, table)),
            LogDisk = listener =>
            {
                _log = listener;
                return this;
            },
            Transport = new SimTransport(network, network.Join(this, self.PeerUrls[0]), Process),
            Random = random,
            Loggers = NullLoggerFactory.Instance,
        };
        Host = NodeHost.Start(options, seams, new SimTime(_events, rate: 1));
        var node = StartThread(Host.PumpNode);
        Host.OnSignals(new HostSignals(
            _ => node(), StartThread(Host.PumpApply), StartThread(Host.PumpBackground), StartThread(Host.PumpHost),
            StartThread(Host.PumpWatches)));
        Tick();
    }

    public NodeHost Host { get; }

    public SimProcess Process { get; } = new();

    public long DiskHangsUntilUs { get; set; }

    public bool IsPaused => false;

    public bool IsDark => false;

    public long SentAtUs => (long)_sentAtUs;

    public void Enter(SimProcess life, Action action) => action();

    public void Hears(int host)
    {
    }

    public void FrameLeaves(ReadOnlySpan<byte> body) =>
        _sentAtUs = Math.Max(_sentAtUs, _events.Now) + (8.0 * body.Length / _site.Megabits);

    public void Submit(DiskWrite write) => _events.At(Math.Max(_events.Now, DiskHangsUntilUs) + _site.SyncUs, () =>
    {
        DiskWrite.Run(write);
        _log!.Written(write);
    });

    private void Tick()
    {
        Host.Tick();
        _events.After(TickUs, Tick);
    }

    // Starts a simulated thread, and returns the action that wakes it. The thread stays busy for a time proportional to
    // the number of entries that it applies.
    private Action StartThread(Func<int, int> pump)
    {
        var (isDue, freeAtUs) = (false, 0L);
        Signal();
        return Signal;

        void Signal()
        {
            if (!isDue)
            {
                isDue = true;
                _events.At(freeAtUs, Run);
            }
        }

        void Run()
        {
            var before = Host.Member.Machine.Applied.Index;
            var hasWorked = pump(1) > 0;
            freeAtUs = _events.Now + (Site.ApplyUs * (long)(Host.Member.Machine.Applied.Index - before));
            isDue = false;
            if (hasWorked)
            {
                Signal();
            }
        }
    }
}
