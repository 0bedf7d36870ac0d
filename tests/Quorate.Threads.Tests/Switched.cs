namespace Quorate.Threads.Tests;

// This test project compiles the product's sources against these replacements for .NET's threading types, so that a
// seeded scheduler decides when threads switch.

internal sealed class Thread(Action body)
{
    private Schedule.Actor? _actor;

    public static System.Threading.Thread CurrentThread => System.Threading.Thread.CurrentThread;

    public string Name { get; init; } = "";

    public bool IsBackground { get; init; }

    public bool IsAlive => _actor is { HasEnded: false };

    /// <summary>An id that no real thread has.</summary>
    public int ManagedThreadId => -1;

    public void Start()
    {
        _actor = Schedule.Start(Name, body);
        Schedule.Point();
    }

    public void Join() => Schedule.WaitUntil(() => _actor is null or { HasEnded: true }, $"the end of {Name}");
}

internal sealed class AutoResetEvent(bool initialState)
{
    private bool _isSet = initialState;

    public void Set()
    {
        _isSet = true;
        Schedule.Point();
    }

    public void WaitOne()
    {
        Schedule.WaitUntil(() => _isSet, "a signal");
        _isSet = false;
    }

    public void WaitOne(TimeSpan timeout)
    {
        var clock = ManualClock.Current;
        var end = clock.Now + timeout;
        Schedule.WaitUntil(() => _isSet || clock.Now >= end, "a signal or a timeout");
        _isSet = false;
    }

    public void Dispose()
    {
    }
}

/// <summary>A clock that only a test advances. Timed waits end by it.</summary>
internal sealed class ManualClock : TimeProvider
{
    private static readonly AsyncLocal<ManualClock> OfTest = new();

    public ManualClock() => OfTest.Value = this;

    /// <summary>The clock that was created by this thread, or by the one that started it.</summary>
    public static ManualClock Current => OfTest.Value!;

    public TimeSpan Now { get; set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Now.Ticks;
}

internal static class Interlocked
{
    public static T Exchange<T>(ref T at, T value)
    {
        Schedule.Point();
        var old = at;
        at = value;
        return old;
    }

    public static T CompareExchange<T>(ref T at, T value, T expected)
    {
        Schedule.Point();
        var old = at;
        at = EqualityComparer<T>.Default.Equals(old, expected) ? value : old;
        return old;
    }

    public static T Add<T>(ref T at, T value)
        where T : System.Numerics.INumber<T>
    {
        Schedule.Point();
        return at += value;
    }

    public static T Increment<T>(ref T at)
        where T : System.Numerics.INumber<T> => Add(ref at, T.One);

    public static T Decrement<T>(ref T at)
        where T : System.Numerics.INumber<T> => Add(ref at, -T.One);

    public static T Read<T>(ref readonly T at) => Volatile.Read(in at);

    public static void MemoryBarrier() => Schedule.Point();
}

internal static class Volatile
{
    public static T Read<T>(ref readonly T at)
    {
        Schedule.Point();
        return at;
    }

    // No real memory barrier is needed, because only one thread runs at a time.
    public static void ReadBarrier() => Schedule.Point();

    public static void Write<T>(ref T at, T value)
    {
        at = value;
        Schedule.Point();
    }

    public static void Write(ref long at, long value) => Write<long>(ref at, value);

    public static void Write(ref ulong at, ulong value) => Write<ulong>(ref at, value);
}
