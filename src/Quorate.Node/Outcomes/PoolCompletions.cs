using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Quorate.Node;

/// <summary>
/// Runs the callbacks (waiters) of completed requests on the thread pool, so that the apply loop can continue.
/// Callbacks are grouped into a few work items, to avoid waking a thread for every response. If a batch has only a few
/// quick callbacks, those run on the calling thread instead, once it has handled its current socket read or fsync; see
/// <see cref="Burst"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PoolCompletions(int itemsMax) : ICompletionDispatcher
{
    private const int ItemSizeMin = 8;

    // The most quick callbacks that may run on the calling thread. Together they take a few tenths of a millisecond. If
    // there are more, they go to the thread pool in groups of this size or larger.
    private const int BriefItemSize = 128;

    // The time slice is checked after this many quick callbacks.
    private const int BriefPerClockRead = 4;

    /// <inheritdoc/>
    public List<T> Tell<T>(List<T> completions)
        where T : struct, ICompletion
    {
        var brief = MoveBriefToFront(CollectionsMarshal.AsSpan(completions));
        if (brief is > 0 and <= BriefItemSize)
        {
            Burst.Defer(new Item<T>(completions, 0, brief));
        }
        else
        {
            Queue(completions, 0, brief, BriefItemSize);
        }

        Queue(completions, brief, completions.Count, ItemSizeMin);
        return new List<T>(Math.Min(completions.Count, BriefItemSize));
    }

    /// <inheritdoc/>
    public void Defer(Action work) =>
        ThreadPool.UnsafeQueueUserWorkItem(static deferred => deferred(), work, preferLocal: false);

    private static int MoveBriefToFront<T>(Span<T> completions)
        where T : struct, ICompletion
    {
        var brief = 0;
        for (var at = 0; at < completions.Length; at++)
        {
            if (!completions[at].IsBrief)
            {
                continue;
            }

            if (brief < at)
            {
                (completions[at], completions[brief]) = (completions[brief], completions[at]);
            }

            brief++;
        }

        return brief;
    }

    private void Queue<T>(List<T> completions, int from, int to, int sizeMin)
        where T : struct, ICompletion
    {
        for (var size = Math.Max(sizeMin, (to - from + itemsMax - 1) / itemsMax); from < to; from += size)
        {
            var item = new Item<T>(completions, from, Math.Min(to, from + size));
            ThreadPool.UnsafeQueueUserWorkItem(item, preferLocal: false);
        }
    }

    private sealed class Item<T>(List<T> completions, int from, int to) : IThreadPoolWorkItem
        where T : struct, ICompletion
    {
        public void Execute()
        {
            using var burst = completions[from].IsBrief ? Burst.Begin() : default;
            var since = Stopwatch.GetTimestamp();

            // Run until the time slice is over, and queue the rest again. Brief completions share one clock read.
            var stride = completions[from].IsBrief ? BriefPerClockRead : 1;
            do
            {
                completions[from++].Tell();
            }
            while (from < to && (from % stride != 0 || !Burst.IsSliceOver(since)));

            if (from < to)
            {
                ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
            }
        }
    }
}
