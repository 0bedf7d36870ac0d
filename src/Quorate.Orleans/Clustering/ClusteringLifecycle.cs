namespace Quorate.Orleans;

/// <summary>Adds the provider's work to the silo's lifecycle, unless another provider has replaced the table.</summary>
internal sealed class ClusteringLifecycle(IMembershipTable table, ILocalSiloDetails self)
    : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    // The stage in which the silo inserts its row. Orleans has initialized the table by then.
    private const int Joining = ServiceLifecycleStage.AfterRuntimeGrainServices;

    private readonly CancellationTokenSource _stopped = new();
    private Task _work = Task.CompletedTask;

    public void Participate(ISiloLifecycle lifecycle)
    {
        if (table is SiloMembershipTable own)
        {
            var exited = new ExitedSilos(own, self);
            lifecycle.Subscribe(nameof(ExitedSilos), Joining - 1, exited.CheckAsync);
            lifecycle.Subscribe(nameof(MembershipWatcher), Joining + 1, _ => StartAsync(own, exited), _ => StopAsync());
        }
    }

    // A host can be disposed without being stopped.
    public void Dispose() => _stopped.Cancel();

    private Task StartAsync(SiloMembershipTable own, ExitedSilos exited)
    {
        var supervisor = own.Store.Supervisor;
        _work = Task.WhenAll(
            RunAsync("Orleans membership watch", new MembershipWatcher(own).WatchAsync),
            RunAsync("check for exited Orleans silos", exited.RecheckAsync));
        return Task.CompletedTask;

        Task RunAsync(string name, Func<CancellationToken, Task> loop) =>
            Task.Run(() => supervisor.RunAsync(name, () => loop(_stopped.Token), _stopped.Token));
    }

    private Task StopAsync()
    {
        _stopped.Cancel();
        return _work;
    }
}
