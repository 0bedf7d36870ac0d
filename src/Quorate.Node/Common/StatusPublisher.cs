using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Holds the Raft status as of the last tick or role change, and lets callers wait for a condition on it. Published by
/// the node loop, read on any thread.
/// </summary>
internal sealed class StatusPublisher(RaftStatus first)
{
    private readonly Lock _gate = new();
    private readonly List<Waiter> _waiters = [];
    private RaftStatus _raft = first;

    /// <summary>The latest status. It is immutable and cheap to read.</summary>
    public RaftStatus Raft => Volatile.Read(ref _raft);

    /// <summary>Called after each <see cref="Publish"/>.</summary>
    public Action? Published { get; set; }

    /// <summary>Publishes a new status and rechecks the waiters' conditions.</summary>
    public void Publish(RaftStatus raft)
    {
        Volatile.Write(ref _raft, raft);
        lock (_gate)
        {
            foreach (var waiter in _waiters)
            {
                waiter.CompleteIfMet();
            }
        }

        Published?.Invoke();
    }

    /// <summary>Waits until a condition is true. Returns false on timeout.</summary>
    public async Task<bool> WaitAsync(
        Func<bool> holds, TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        var waiter = new Waiter(holds);
        lock (_gate)
        {
            if (holds())
            {
                return true;
            }

            _waiters.Add(waiter);
        }

        try
        {
            await waiter.Task.WaitAsync(timeout, time, cancellationToken);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
        finally
        {
            lock (_gate)
            {
                _waiters.Remove(waiter);
            }
        }
    }

    /// <inheritdoc/>
    public override string ToString() => $"{Raft}";

    private sealed class Waiter(Func<bool> holds)
    {
        private readonly TaskCompletionSource _seen = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Task => _seen.Task;

        public void CompleteIfMet()
        {
            if (!_seen.Task.IsCompleted && holds())
            {
                _seen.TrySetResult();
            }
        }
    }
}
