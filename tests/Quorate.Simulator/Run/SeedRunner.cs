namespace Quorate.Simulator;

/// <summary>
/// Runs independent seeds in parallel, one per core, until the first failure. Every hundredth seed runs twice to check
/// determinism.
/// </summary>
internal sealed class SeedRunner(RunOptions options, ulong from, int count)
{
    private const int TwiceEvery = 100;
    private const int SeedsThatTellAll = 200;
    private const int OperationsMin = 1000;
    private readonly Lock _gate = new();
    private readonly FaultTable _faults = new();
    private int _taken;
    private SeedResult? _worst;

    public long Operations { get; private set; }

    public long VirtualUs { get; private set; }

    public FaultTable Faults => _faults;

    /// <summary>Returns the result of the lowest failing seed, or null if all pass.</summary>
    public SeedResult? Run()
    {
        var workers = Enumerable.Range(0, Math.Min(Environment.ProcessorCount, count))
            .Select(number => new Thread(Work, maxStackSize: 16 * 1024 * 1024) { Name = $"seeds {number}" })
            .ToArray();
        foreach (var worker in workers)
        {
            worker.Start();
        }

        foreach (var worker in workers)
        {
            worker.Join();
        }

        return _worst ?? JudgeAll();
    }

    private void Work()
    {
        while (TryTake(out var number))
        {
            var seed = from + (ulong)number;
            var result = SeedResult.Of(seed, options);
            if (result.IsClean && (number + 1) % TwiceEvery == 0)
            {
                result = CompareWithSecondRun(result);
            }

            Add(result);
        }
    }

    private SeedResult CompareWithSecondRun(SeedResult first)
    {
        var second = SeedResult.Of(first.Seed, options);
        return second.Hash == first.Hash
            ? first
            : first with
            {
                Checker = "Determinism",
                Objection = $"Determinism: {first.Hash:x16}, then {second.Hash:x16}",
            };
    }

    private bool TryTake(out int number)
    {
        lock (_gate)
        {
            number = _taken;
            if (_worst is not null || _taken == count)
            {
                return false;
            }

            _taken++;
            return true;
        }
    }

    private void Add(SeedResult result)
    {
        lock (_gate)
        {
            Operations += result.Operations;
            VirtualUs += result.VirtualUs;
            _faults.Add(result.Faults);
            if (!result.IsClean && (_worst is null || result.Seed < _worst.Seed))
            {
                _worst = result;
            }
        }
    }

    // Checks coverage: a long run must have injected every expected kind of fault.
    private SeedResult? JudgeAll()
    {
        if (count < SeedsThatTellAll || options.Workload != Workload.Swarm)
        {
            return null;
        }

        // Do not require the WatchFailed fault, which occurs when a watcher reads damaged data. Here damage is rare and
        // is repaired before a watcher reads it. The separate "damage" workload covers WatchFailed.
        var missing = _faults.NeverFired.Where(kind => !FaultTable.IsAskedFor(kind) && kind != FaultKind.WatchFailed)
            .Select(FaultTable.NameOf).ToArray();
        if (missing.Length > 0)
        {
            return Objection($"Coverage: never fired: {string.Join(", ", missing)}");
        }

        return Operations < (long)OperationsMin * count
            ? Objection($"Coverage: {Operations / count} operations a seed, fewer than {OperationsMin}")
            : null;
    }

    private SeedResult Objection(string because) =>
        new(from, Operations, VirtualUs, Hash: 0, _faults, "Coverage", because);
}
