using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Quorate.Server;

/// <summary>
/// Runs password hashing for the whole process on at most half of the cores, and never on an I/O thread or the thread
/// pool.
/// </summary>
internal static partial class HashingThreads
{
    /// <summary>The most jobs that wait for a thread.</summary>
    public const int WaitingMax = 1024;

    // This nice value gets about a tenth of a contended core: other threads preempt the hash, but it still progresses.
    private const int Niceness = 10;

    private static readonly TimeSpan RestMax = TimeSpan.FromMilliseconds(250);
    private static readonly Lock Gate = new();
    private static readonly FairQueue<Job> Waiting = new(WaitingMax);

    // Hashing jobs wait in a separate queue. For each job, this pool gets one RunNext call, which runs the next job.
    private static readonly WorkerPool Pool = new("quorate-hash", Math.Max(1, Environment.ProcessorCount / 2));

    [ThreadStatic]
    private static bool _isCurrent;

    /// <summary>Whether the caller runs on a hashing thread.</summary>
    public static bool IsCurrent => _isCurrent;

    /// <summary>Queues work and waits for it. The caller continues on the thread pool.</summary>
    /// <param name="address">The client's address; null for an in-process caller.</param>
    /// <param name="user">The user that the work is for.</param>
    /// <param name="work">The work.</param>
    /// <param name="isLowPriority">Decides, when the work starts, whether it runs slowly, at a low priority.</param>
    /// <param name="cancellationToken">Removes the work from the queue, unless it has started.</param>
    /// <returns>False if the work was dropped because the queue is full.</returns>
    public static async Task<bool> TryRunAsync(
        IPAddress? address, string user, Action work, Func<bool> isLowPriority, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var job = new Job(work, isLowPriority);
        lock (Gate)
        {
            if (Waiting.Add(SourceOf(address), user, job) is { } dropped)
            {
                dropped.SetResult(false);
            }
            else
            {
                Pool.Queue(RunNext);
            }
        }

        using var registration = cancellationToken.Register(() =>
        {
            lock (Gate)
            {
                if (Waiting.Remove(job))
                {
                    Pool.RemoveOne(RunNext);
                    job.SetCanceled(cancellationToken);
                }
            }
        });
        return await job.Task;
    }

    /// <summary>
    /// Groups client addresses for fair queuing. IPv6 is grouped by /64, since one host usually has a whole /64.
    /// </summary>
    public static object SourceOf(IPAddress? address) => address switch
    {
        null => "",
        { IsIPv4MappedToIPv6: true } => address.MapToIPv4(),
        { AddressFamily: AddressFamily.InterNetworkV6 } => BitConverter.ToUInt64(address.GetAddressBytes()),
        _ => address,
    };

    private static void RunNext()
    {
        Job job;
        lock (Gate)
        {
            // The queue may be empty, because a job can be cancelled after the pool has started its RunNext call.
            if (Waiting.Count == 0)
            {
                return;
            }

            job = Waiting.Take();
        }

        if (!job.IsLowPriority())
        {
            job.Run();
            job.Complete();
            return;
        }

        // Hash on a temporary thread, because on Linux a thread that lowers its priority cannot raise it again. Do not
        // complete the job on that thread: completion may start a thread-pool thread, which would inherit the low
        // priority.
        var startedAt = Stopwatch.GetTimestamp();
        var thread = new Thread(() =>
        {
            LowerPriority();
            job.Run();
        })
        { Name = "quorate-hash", IsBackground = true };
        thread.UnsafeStart();
        thread.Join();
        job.Complete();

        // Even at a low priority, a running hash keeps its core until its time slice ends. Pausing after each hash
        // leaves the core free most of the time, and slows down password guessing.
        var rest = 2 * Stopwatch.GetElapsedTime(startedAt);
        using var rested = new CancellationTokenSource(rest < RestMax ? rest : RestMax);
        rested.Token.WaitHandle.WaitOne();
    }

    private static void LowerPriority()
    {
        if (OperatingSystem.IsLinux())
        {
            // Thread.Priority has no effect on Linux, where niceness is per thread.
            _ = Nice(Niceness);
        }
        else
        {
            Thread.CurrentThread.Priority = ThreadPriority.BelowNormal;
        }
    }

    [LibraryImport("libc", EntryPoint = "nice")]
    private static partial int Nice(int increment);

    private sealed class Job(Action work, Func<bool> isLowPriority)
        : TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        private Exception? _error;

        public bool IsLowPriority() => isLowPriority();

        public void Run()
        {
            _isCurrent = true;
            try
            {
                work();
            }
            catch (Exception error)
            {
                _error = error;
            }
        }

        public void Complete() => _ = _error is null ? TrySetResult(true) : TrySetException(_error);
    }
}
