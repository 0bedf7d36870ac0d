using RealThread = System.Threading.Thread;

namespace Quorate.Threads.Tests;

/// <summary>
/// Runs threads one at a time. At each synchronization point (a lock, a signal, a shared variable) the seed chooses the
/// next thread. If all threads are blocked, a wakeup was lost and the run fails reproducibly.
/// </summary>
/// <remarks>Time passes only when a test advances its <see cref="ManualClock"/>.</remarks>
internal sealed class Schedule
{
    private const int StepsMax = 2_000_000;

    [ThreadStatic]
    private static Actor? _current;

    private readonly Random _random;
    private readonly int _stepsPerTurn;
    private readonly List<Actor> _actors = [];
    private readonly SemaphoreSlim _over = new(0);
    private Exception? _fault;
    private int _steps;

    // The seed also chooses how often threads switch. Some bugs appear only with frequent switches, and others only if
    // one thread stalls while another runs.
    private Schedule(int seed)
    {
        _random = new Random(seed);
        _stepsPerTurn = (int)Math.Pow(4, 1 + _random.Next(4));
    }

    /// <summary>The id of the running thread, or 0 outside a schedule.</summary>
    public static int Current => _current?.Number ?? 0;

    /// <summary>Runs a body, and every thread that it starts, to their end.</summary>
    public static void Run(int seed, Action body)
    {
        var schedule = new Schedule(seed);
        schedule.Begin("main", body).Turn.Release();
        schedule._over.Wait();
        if (schedule._fault is { } fault)
        {
            throw new InvalidOperationException($"seed {seed}: {fault.Message}", fault);
        }
    }

    /// <summary>Allows a switch to another thread.</summary>
    public static void Point()
    {
        if (_current is { } actor)
        {
            actor.Schedule.Switch(actor);
        }
    }

    /// <summary>Runs other threads until the condition holds.</summary>
    public static void WaitUntil(Func<bool> isSo, string what)
    {
        if (_current is { } actor)
        {
            (actor.WaitsUntil, actor.WaitsFor) = (isSo, what);
            actor.Schedule.Switch(actor);
            actor.WaitsUntil = null;
        }
    }

    /// <summary>Runs other threads until all of them are blocked.</summary>
    public static void WaitForOthers()
    {
        var self = _current!;
        WaitUntil(() => self.Schedule._actors.TrueForAll(actor => actor == self || !actor.CanRun), "the others");
    }

    /// <summary>Starts another thread in the caller's schedule.</summary>
    public static Actor Start(string name, Action body) => _current!.Schedule.Begin(name, body);

    private Actor Begin(string name, Action body)
    {
        var actor = new Actor(this, name, _actors.Count + 1);
        _actors.Add(actor);
        new RealThread(() => RunActor(actor, body)) { IsBackground = true, Name = name }.Start();
        return actor;
    }

    private void RunActor(Actor actor, Action body)
    {
        _current = actor;
        actor.Turn.Wait();
        try
        {
            body();
        }
        catch (Exception fault)
        {
            _fault ??= fault;
        }

        actor.HasEnded = true;
        if (_fault is null && Next(actor) is { } next)
        {
            next.Turn.Release();
        }
        else
        {
            End();
        }
    }

    private void Switch(Actor actor)
    {
        var next = ++_steps > StepsMax ? null : Next(actor);
        if (next == actor)
        {
            return;
        }

        if (next is null)
        {
            End();
        }
        else
        {
            next.Turn.Release();
        }

        // Block until this thread is scheduled again. If the run has ended, that never happens.
        actor.Turn.Wait();
    }

    private Actor? Next(Actor current)
    {
        if (current.CanRun && _random.Next(_stepsPerTurn) > 0)
        {
            return current;
        }

        var able = _actors.FindAll(static actor => actor.CanRun);
        return able.Count > 0 ? able[_random.Next(able.Count)] : null;
    }

    private void End()
    {
        if (_fault is null && _actors.Exists(static actor => !actor.HasEnded))
        {
            var waiting = _actors.Where(static actor => !actor.HasEnded).Select(static actor => actor.ToString());
            _fault = new InvalidOperationException(
                $"{(_steps > StepsMax ? "it never ends" : "nobody can go on")}: {string.Join("; ", waiting)}");
        }

        _over.Release();
    }

    /// <summary>One thread of a run.</summary>
    internal sealed class Actor(Schedule schedule, string name, int number)
    {
        public Schedule Schedule => schedule;

        public int Number => number;

        public SemaphoreSlim Turn { get; } = new(0);

        public Func<bool>? WaitsUntil { get; set; }

        public string WaitsFor { get; set; } = "";

        public bool HasEnded { get; set; }

        public bool CanRun => !HasEnded && (WaitsUntil is null || WaitsUntil());

        public override string ToString() => WaitsUntil is null ? $"{name} runs" : $"{name} waits for {WaitsFor}";
    }
}
