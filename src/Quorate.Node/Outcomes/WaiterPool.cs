using System.Threading.Tasks.Sources;

namespace Quorate.Node;

/// <summary>A pool of awaitable waiters, so that waiting for a request does not allocate.</summary>
internal sealed class WaiterPool<T>
    where T : struct
{
    private const int KeptMax = 4096;
    private readonly Lock _gate = new();
    private readonly Stack<Waiter> _free = new();

    public Waiter Rent()
    {
        lock (_gate)
        {
            var waiter = _free.TryPop(out var free) ? free : new Waiter(this);

            // Burst.IsOpen means that the caller is running inside the handler of a socket read or a finished fsync.
            // Only short requests are started there, so it is safe to run the caller's continuation inline.
            waiter.IsBrief = Burst.IsOpen;
            return waiter;
        }
    }

    private void Return(Waiter waiter)
    {
        lock (_gate)
        {
            if (_free.Count < KeptMax)
            {
                _free.Push(waiter);
            }
        }
    }

    /// <summary>One wait. It returns to the pool when its result is read, so await it exactly once.</summary>
    public sealed class Waiter(WaiterPool<T> pool) : IValueTaskSource<T>, IProposalWaiter, IReadWaiter
    {
        private ManualResetValueTaskSourceCore<T> _core;

        public ValueTask<T> Task => new(this, _core.Version);

        public bool IsBrief { get; set; }

        public bool OwnsPendingResult { get; set; }

        // The casts do not box, because the JIT compiles this class separately for each of the two outcome types.
        public void Completed(in ProposeOutcome outcome) => _core.SetResult((T)(object)outcome);

        public void Completed(in ReadOutcome outcome) => _core.SetResult((T)(object)outcome);

        public T GetResult(short token)
        {
            try
            {
                return _core.GetResult(token);
            }
            finally
            {
                _core.Reset();
                pool.Return(this);
            }
        }

        public ValueTaskSourceStatus GetStatus(short token) => _core.GetStatus(token);

        public void OnCompleted(
            Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
            _core.OnCompleted(continuation, state, token, flags);
    }
}
