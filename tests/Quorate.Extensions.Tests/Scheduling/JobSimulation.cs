using Quorate.Client;

namespace Quorate.Extensions.Tests.Scheduling;

/// <summary>
/// Runs the schedulers of three instances against a real store, one step at a time in an order chosen by a seed. It
/// pauses and kills instances, expires their leases, changes their clocks, and loses or delays their requests.
/// </summary>
internal sealed class JobSimulation
{
    private const int Rounds = 12;
    private const int StepsPerRound = 60;
    private const int SkewMinutesMax = 40;
    private const int IdleStepsMax = 100;

    private readonly Random _random;
    private readonly IKvClient _kv;
    private readonly SimulatedInstance[] _instances;
    private readonly List<Txn> _delayed = [];
    private SimulatedTerm? _held;

    public JobSimulation(int seed, IKvClient kv, ISet<string> covered)
    {
        (_random, _kv) = (new Random(seed), kv);
        Name = $"seed-{seed}";
        var options = new ScheduledJobOptions
        {
            RerunInterrupted = _random.Next(2) == 0,
            MaxDelay = _random.Next(3) == 0 ? TimeSpan.FromMinutes(10) : null,
        };
        Model = new JobModel(ScheduleModel.All[seed % ScheduleModel.All.Length], options, covered);
        Now = (seed % 2 == 0 ? ScheduleModel.Spring : ScheduleModel.Autumn).AddMinutes(-_random.Next(90, 240));
        _instances = [NewInstance(), NewInstance(), NewInstance()];
    }

    public string Name { get; }

    public JobModel Model { get; }

    public DateTimeOffset Now { get; private set; }

    private SimulatedInstance? Leader => _instances.FirstOrDefault(one => _held is not null && one.Term == _held);

    public async Task RunAsync()
    {
        for (var round = 0; round < Rounds && Model.Violations.Count == 0; round++)
        {
            for (var step = 0; step < StepsPerRound; step++)
            {
                await StepAsync();
            }

            await RecoverAsync();
        }
    }

    private TimeSpan NewSkew() => TimeSpan.FromSeconds(_random.Next(-60 * SkewMinutesMax, 60 * SkewMinutesMax));

    private SimulatedInstance NewInstance() => new(this, NewSkew());

    private async Task StepAsync()
    {
        var instance = _instances[_random.Next(_instances.Length)];
        var target = Leader ?? instance;
        switch (_random.Next(100))
        {
            case < 40 when !target.IsPaused:
                await ResumeAsync(target, hasFaults: true);
                break;
            case < 55 when !instance.IsPaused:
                await ResumeAsync(instance, hasFaults: true);
                break;
            case < 67:
                await ElectAsync(instance);
                break;
            case < 82:
                Now = Now.AddMilliseconds(_random.Next(10 * 60_000));
                break;
            case < 83:
                Now = Now.AddMinutes(_random.Next(180));
                break;
            case < 86:
                await ExpireLeaseAsync();
                break;
            case < 89 when instance.Term != _held:
                await StopAsync(instance, isLost: true);
                break;
            case < 90:
                await StopAsync(target, isLost: false);
                break;
            case < 93:
                instance.IsPaused = !instance.IsPaused;
                break;
            case < 95:
                Kill(target);
                break;
            case < 97:
                instance.Skew = NewSkew();
                break;
            case < 100 when _delayed.Count > 0:
                var late = _delayed[_random.Next(_delayed.Count)];
                _delayed.Remove(late);
                await ApplyAsync(late);
                break;
        }
    }

    // Ends the faults, and lets a leader work until it has read the keys and found nothing to do.
    private async Task RecoverAsync()
    {
        if (Leader is not { Term.Stopping.IsCancellationRequested: false })
        {
            await ExpireLeaseAsync();
            if (_instances.All(static one => one.Term is not null))
            {
                Kill(_instances[0]);
            }

            await ElectAsync(_instances.First(static one => one.Term is null));
        }

        var leader = Leader!;
        leader.IsPaused = false;
        var hasRead = false;
        for (var step = 0; step < IdleStepsMax; step++)
        {
            switch (leader.Pending)
            {
                case Pending.Timer when hasRead:
                    Model.OnIdle(leader.GetUtcNow(), _held!.Fence);
                    return;
                case Pending.Timer timer when timer.DueAt > Now:
                    Now = timer.DueAt;
                    break;
                case Pending.Request request:
                    hasRead = request.Txn.If.Count == 0;
                    break;
            }

            await ResumeAsync(leader, hasFaults: false);
        }

        Model.Violations.Add("the leader does not become idle");
    }

    private async Task ElectAsync(SimulatedInstance instance)
    {
        if (_held is null && instance.Term is null)
        {
            var key = $"{JobStore.ElectionOf(Name)}/1";
            _held = new SimulatedTerm(key, (await _kv.PutAsync(key, "")).Header.Revision);
            instance.Lead(_held);
        }
    }

    // The holder is not notified, as if it were paused.
    private async Task ExpireLeaseAsync()
    {
        if (_held is not null)
        {
            await _kv.DeleteAsync(_held.Key);
            _held = null;
        }
    }

    private void Kill(SimulatedInstance instance)
    {
        if (instance.Pending is Pending.Request request)
        {
            _delayed.Add(request.Txn);
        }

        _instances[Array.IndexOf(_instances, instance)] = NewInstance();
    }

    private async Task StopAsync(SimulatedInstance instance, bool isLost)
    {
        if (instance.Term is not { } term)
        {
            return;
        }

        if (instance.Pending is Pending.Timer)
        {
            instance.Pending = null;
        }

        if (isLost)
        {
            term.Loss.Cancel();
        }

        term.Stopping.Cancel();
        await SettleAsync(instance);
    }

    private async Task ResumeAsync(SimulatedInstance instance, bool hasFaults)
    {
        var pending = instance.Pending;
        if (pending is null || (pending is Pending.Timer { DueAt: var dueAt } && dueAt > Now))
        {
            return;
        }

        var isFaulty = hasFaults && _random.Next(6) == 0;
        var unknown = new QuorateException(QuorateErrorReason.OutcomeUnknown, "no response");
        instance.Pending = null;
        switch (pending)
        {
            case Pending.Request(var txn, var call) when isFaulty:
                _delayed.Add(txn);
                call.SetException(unknown);
                break;
            case Pending.Request(var txn, var call):
                instance.Pending = new Pending.Response(await ApplyAsync(txn), call);
                break;
            case Pending.Response(_, var call) when isFaulty:
                call.SetException(unknown);
                break;
            case Pending.Response(var answer, var call):
                call.SetResult(answer);
                break;
            case Pending.Timer timer:
                timer.Fire();
                break;
            case Pending.Run(var job) when isFaulty != instance.Term!.Stopping.IsCancellationRequested:
                job.SetException(new InvalidOperationException("The job has failed, or was canceled."));
                break;
            case Pending.Run(var job):
                job.SetResult();
                break;
        }

        await SettleAsync(instance);
    }

    // Waits until the scheduler waits again, or has stopped. It then resigns.
    private async Task SettleAsync(SimulatedInstance instance)
    {
        var term = instance.Term!;
        while (instance.Pending is null && !term.Running.IsCompleted)
        {
            await Task.Yield();
        }

        if (term.Running.IsCompleted)
        {
            Assert.Null(term.Running.Exception);
            instance.Term = null;
            instance.Pending = null;
            await (term == _held ? ExpireLeaseAsync() : Task.CompletedTask);
        }
    }

    private async Task<TxnAnswer> ApplyAsync(Txn txn)
    {
        var answer = await _kv.TxnAsync(txn);
        Model.OnApplied(txn, answer.Succeeded, _held?.Fence);
        return answer;
    }
}
