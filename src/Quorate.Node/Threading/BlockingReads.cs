namespace Quorate.Node;

/// <summary>Keeps reads that wait for the disk off the I/O threads, the node loop and the watch thread.</summary>
internal static class BlockingReads
{
    [ThreadStatic]
    private static bool _isForbidden;

    /// <summary>
    /// For tests: makes blocking disk reads throw in the node loop, on the watch thread and in I/O event handlers. This
    /// is off in production, because an application that embeds a member may read the store from a continuation on one
    /// of those threads.
    /// </summary>
    public static bool IsStrict { get; set; }

    /// <summary>Whether a read that would wait for the disk must throw a <see cref="BlockingReadException"/>.</summary>
    public static bool AreForbidden => _isForbidden || (IsStrict && Burst.IsOpen);

    /// <summary>
    /// Makes reads on this thread throw <c>BlockingReadException</c> instead of waiting for the disk, until the result
    /// is disposed. The caller must handle that exception.
    /// </summary>
    public static Scope Forbid() => new(forbids: true);

    /// <summary>
    /// Like <c>Forbid</c>, but has no effect unless <see cref="IsStrict"/> is set. Loops that must never wait for the
    /// disk call this for each iteration.
    /// </summary>
    public static Scope ForbidIfStrict() => new(forbids: IsStrict);

    /// <summary>
    /// Forbids blocking reads on the current thread for the duration of a <c>using</c> block. Disposing it restores the
    /// thread's previous setting, so scopes can be nested.
    /// </summary>
    public readonly ref struct Scope : IDisposable
    {
        private readonly bool _wasForbidden = _isForbidden;

        /// <summary>Starts the scope. If <c>forbids</c> is false, the thread's setting stays unchanged.</summary>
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
