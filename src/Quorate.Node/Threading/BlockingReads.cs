namespace Quorate.Node;

/// <summary>Keeps reads that wait for the disk off the I/O threads, the node loop and the watch thread.</summary>
internal static class BlockingReads
{
    [ThreadStatic]
    private static bool _isForbidden;

    /// <summary>
    /// Whether a read that would wait for the disk always throws in the node loop, on the watch thread, and while a
    /// thread handles an I/O event (a <see cref="Burst"/>). Only tests turn this on, because an application that embeds
    /// a member may read the store in a continuation that runs inline on one of those threads.
    /// </summary>
    public static bool IsStrict { get; set; }

    /// <summary>Whether a read that would wait for the disk must throw a <see cref="BlockingReadException"/>.</summary>
    public static bool AreForbidden => _isForbidden || (IsStrict && Burst.IsOpen);

    /// <summary>
    /// Forbids blocking reads on this thread until the result is disposed. The caller handles the exception.
    /// </summary>
    public static Scope Forbid() => new(forbids: true);

    /// <summary>Marks an iteration of a loop that must never wait for the disk; see <see cref="IsStrict"/>.</summary>
    public static Scope ForbidIfStrict() => new(forbids: IsStrict);

    /// <summary>When disposed, restores whether blocking reads were forbidden on this thread.</summary>
    public readonly ref struct Scope : IDisposable
    {
        private readonly bool _wasForbidden = _isForbidden;

        /// <summary>Starts the scope.</summary>
        public Scope(bool forbids) => _isForbidden |= forbids;

        /// <inheritdoc/>
        public void Dispose() => _isForbidden = _wasForbidden;
    }
}

/// <summary>
/// A read would have waited for the disk on a thread that must not block. It can be retried on another thread.
/// </summary>
internal sealed class BlockingReadException()
    : InvalidOperationException($"Thread \"{Thread.CurrentThread.Name}\" must not wait for the disk.");
