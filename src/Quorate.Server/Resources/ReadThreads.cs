using System.Collections.Concurrent;
using System.Runtime.CompilerServices;

namespace Quorate.Server;

/// <summary>
/// The threads that run expensive reads, one per core for the whole process. The thread pool is first in, first out, so
/// a lease renewal or a health probe would wait there behind every read that arrived earlier.
/// </summary>
/// <remarks>Only requests from the network run here. A caller in this process might block the thread.</remarks>
internal static class ReadThreads
{
    // Bounded by the limits on requests: each item is a request or a connection.
    private static readonly BlockingCollection<Action> Work = Start();

    [ThreadStatic]
    private static bool _isCurrent;

    /// <summary>Reads pause briefly while lease renewals are in progress.</summary>
    public static PriorityGate Renewals { get; } = new(TimeProvider.System, TimeSpan.FromMilliseconds(2));

    /// <summary>Whether the caller runs on one of them.</summary>
    public static bool IsCurrent => _isCurrent;

    /// <summary>Queues work, which must not throw.</summary>
    public static void Queue(Action work) => Work.Add(work);

    /// <summary>Continues the awaiting method on one of them, until it next has to wait.</summary>
    public static Switch EnterAsync() => default;

    /// <summary>
    /// Lets other threads use the core; a read calls it after each 32 KiB. A renewal wakes several threads in turn, and
    /// on a busy machine each would otherwise wait for the end of a read's time slice.
    /// </summary>
    public static void Yield()
    {
        if ((_isCurrent || DiskThreads.IsScanning) && !Renewals.PauseIfBusy())
        {
            Thread.Yield();
        }
    }

    private static BlockingCollection<Action> Start()
    {
        var queue = new BlockingCollection<Action>();
        for (var i = 0; i < Environment.ProcessorCount; i++)
        {
            new Thread(() =>
            {
                while (true)
                {
                    RunNext(queue);
                }
            })
            { Name = "quorate-read", IsBackground = true }.UnsafeStart();
        }

        return queue;
    }

    // A method of its own, so that an idle thread keeps no finished request alive.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void RunNext(BlockingCollection<Action> queue)
    {
        var work = queue.Take();
        _isCurrent = true;
        work();
    }

    /// <summary>The awaitable of <see cref="EnterAsync"/>.</summary>
    public readonly struct Switch : INotifyCompletion
    {
        /// <summary>Whether there is no need to switch.</summary>
        public bool IsCompleted => IsCurrent;

        /// <summary>It is its own awaiter.</summary>
        public Switch GetAwaiter() => this;

        /// <inheritdoc/>
        public void OnCompleted(Action continuation) => Queue(continuation);

        /// <summary>There is no result.</summary>
        public void GetResult()
        {
        }
    }
}
