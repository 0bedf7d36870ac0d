using System.Net;
using System.Runtime.CompilerServices;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>
/// Runs TLS handshakes on dedicated threads, serving remote addresses round-robin. A handshake takes milliseconds of
/// CPU time: on an I/O thread it would delay Raft, and a flood of handshakes would saturate the .NET thread pool.
/// </summary>
internal sealed class HandshakeThreads(string name, int count)
{
    // The queued continuations of each address. Their number is bounded: each handshake queues at most one, and
    // HandshakeLimits bounds the number of handshakes.
    private readonly Dictionary<IPAddress, LinkedList<Action>> _steps = [];
    private readonly Queue<IPAddress> _turns = [];
    private readonly WorkerPool _pool = new(name, count);
    private readonly Lock _gate = new();

    /// <summary>
    /// Fails the handshake unless the current thread may do slow work: it must be a worker pool or thread pool thread.
    /// A socket I/O thread is neither. The thread depends on the other side's timing, so this is not an invariant.
    /// </summary>
    public static void CheckNotInline()
    {
        if (Burst.IsOpen || (WorkerPool.Current is null && !Thread.CurrentThread.IsThreadPoolThread))
        {
            throw new InvalidOperationException(
                $"The TLS handshake would block thread \"{Thread.CurrentThread.Name}\". Please report this as a bug.");
        }
    }

    /// <summary>
    /// Await this to move to a handshake thread. The caller stays on that thread until its next asynchronous wait.
    /// </summary>
    /// <param name="address">The remote address.</param>
    /// <param name="isUnderway">
    /// Whether the handshake has begun. If so, it runs before new handshakes from the same address, so that overload
    /// does not waste the work already done.
    /// </param>
    public Switch EnterAsync(IPAddress address, bool isUnderway) => new(this, address, isUnderway);

    private void Queue(IPAddress address, bool isUnderway, Action step)
    {
        lock (_gate)
        {
            if (!_steps.TryGetValue(address, out var steps))
            {
                _steps[address] = steps = [];
                _turns.Enqueue(address);
            }

            _ = isUnderway ? steps.AddFirst(step) : steps.AddLast(step);
        }

        _pool.Queue(RunNext);
    }

    private void RunNext()
    {
        Action step;
        lock (_gate)
        {
            var address = _turns.Dequeue();
            var steps = _steps[address];
            step = steps.First!.Value;
            steps.RemoveFirst();
            if (steps.Count > 0)
            {
                _turns.Enqueue(address);
            }
            else
            {
                _steps.Remove(address);
            }
        }

        step();
    }

    /// <summary>The awaitable of <see cref="EnterAsync"/>.</summary>
    public readonly struct Switch(HandshakeThreads threads, IPAddress address, bool isUnderway) : INotifyCompletion
    {
        /// <summary>
        /// Whether no thread switch is needed: the handshake has begun, and this is already a handshake thread.
        /// </summary>
        public bool IsCompleted => isUnderway && WorkerPool.Current == threads._pool;

        public Switch GetAwaiter() => this;

        /// <inheritdoc/>
        public void OnCompleted(Action continuation) => threads.Queue(address, isUnderway, continuation);

        public void GetResult()
        {
        }
    }
}
