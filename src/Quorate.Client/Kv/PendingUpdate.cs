using System.Diagnostics;
using System.Runtime.ExceptionServices;

namespace Quorate.Client;

/// <summary>One caller's update or increment in an <see cref="UpdateQueue"/>.</summary>
/// <param name="compute">Computes the new value from the current one.</param>
/// <param name="timeToLive">The TTL that the key gets if it has no lease.</param>
internal sealed class PendingUpdate(Func<KeyValue?, Bytes> compute, TimeSpan? timeToLive = null)
{
    private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private ExceptionDispatchInfo? _failure;
    private ExceptionDispatchInfo? _computeError;
    private Bytes _value;

    /// <summary>The caller's context, which holds its trace and other ambient state.</summary>
    public ExecutionContext? Context { get; } = ExecutionContext.Capture();

    public TimeSpan? TimeToLive => timeToLive;

    public TimeSpan Age => Stopwatch.GetElapsedTime(_startedAt);

    /// <summary>Completes when the update has its result. It never fails.</summary>
    public Task Done => _done.Task;

    /// <summary>Whether a write that includes this update is in flight.</summary>
    public bool IsInFlight { get; set; }

    /// <summary>
    /// Computes the new value. An exception is kept for later, because <paramref name="current"/> may be outdated.
    /// </summary>
    public bool TryCompute(KeyValue? current, out Bytes value)
    {
        try
        {
            (_value, _computeError) = (compute(current), null);
        }
        catch (Exception error)
        {
            _computeError = ExceptionDispatchInfo.Capture(error);
        }

        value = _value;
        return _computeError is null;
    }

    /// <summary>Makes the last computation the result, unless there already is one.</summary>
    public void Confirm() => Complete(_computeError);

    /// <summary>Fails the update, unless it already has a result.</summary>
    public void Fail(Exception error) => Complete(ExceptionDispatchInfo.Capture(error));

    /// <summary>Returns the value that was written, or throws.</summary>
    public Bytes GetResult()
    {
        _failure?.Throw();
        return _value;
    }

    private void Complete(ExceptionDispatchInfo? failure)
    {
        if (!Done.IsCompleted)
        {
            _failure = failure;
            _done.SetResult();
        }
    }
}
