using System.Diagnostics;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Quorate.Client;

/// <summary>
/// A cancellation source that works even if the thread pool is starved, or if callbacks block or throw.
/// </summary>
/// <remarks>
/// Setting a signal sets its descendants without running any callback on the calling thread. Each token's callbacks
/// then run on a separate thread. Code that must not be delayed by the application's callbacks therefore uses a child
/// signal instead of a linked token.
/// </remarks>
internal sealed class CancellationSignal(ILogger logger) : IDisposable
{
    private static readonly TimeSpan CallbackWait = TimeSpan.FromSeconds(1);
    private static readonly ConditionalWeakTable<object, CancellationSignal> Adapters = [];

    // A parent's lock may be held while a child's is taken, but never the reverse.
    private readonly Lock _gate = new();
    private readonly ILogger _logger = logger;
    private readonly HashSet<CancellationSignal> _children = [];
    private volatile CancellationSignal[] _parents = [];
    private volatile DeadlineThread.Entry? _deadline;
    private volatile bool _isSet;
    private CancellationTokenSource? _source;
    private Task? _callbacks;

    /// <summary>Creates a signal that is set when any of its parents is, until it is disposed.</summary>
    public CancellationSignal(params CancellationSignal[] parents)
        : this(parents[0]._logger)
    {
        _parents = parents;
        Array.ForEach(parents, parent => parent.Adopt(this));
    }

    /// <summary>
    /// Whether the signal is set. This also compares the deadline with the clock, so it is correct even if the process
    /// has just resumed from a pause and the deadline thread has not run yet.
    /// </summary>
    public bool IsSet
    {
        get
        {
            if (!_isSet
                && (_deadline?.Timestamp <= Stopwatch.GetTimestamp() || _parents.Any(static parent => parent.IsSet)))
            {
                Set();
            }

            return _isSet;
        }
    }

    /// <summary>A token that is canceled when the signal is set.</summary>
    public CancellationToken Token
    {
        get
        {
            _ = IsSet;
            lock (_gate)
            {
                return _isSet && _source is not { IsCancellationRequested: true }
                    ? new CancellationToken(canceled: true)
                    : (_source ??= new CancellationTokenSource()).Token;
            }
        }
    }

    /// <summary>
    /// Returns a signal that is set when the token is canceled. It is used for custom lease and lock implementations,
    /// which expose only a token.
    /// </summary>
    public static CancellationSignal Adapt(object owner, CancellationToken token) => Adapters.GetValue(owner, _ =>
    {
        var signal = new CancellationSignal(NullLogger.Instance);
        token.Register(signal.Set);
        return signal;
    });

    /// <summary>Sets the signal without waiting for callbacks.</summary>
    public void Set() => _ = Notify();

    /// <summary>Sets the signal, and waits briefly for its callbacks and those of its descendants.</summary>
    public async Task SetAsync(TimeSpan? waitMax = null) => await Notify().WaitAsync(waitMax ?? CallbackWait)
        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>
    /// Schedules the signal to be set at a <see cref="Stopwatch"/> timestamp. This replaces the previous deadline,
    /// unless that deadline has already passed.
    /// </summary>
    public void SetAt(long timestamp)
    {
        _ = IsSet;
        lock (_gate)
        {
            DeadlineThread.Remove(_deadline);
            _deadline = _isSet ? null : DeadlineThread.Add(this, timestamp);
        }
    }

    /// <summary>Registers a callback that no other callback can delay.</summary>
    public IDisposable OnSet(Action callback)
    {
        var child = new CancellationSignal(this);
        child.Token.UnsafeRegister(_ => callback(), state: null);
        return child;
    }

    /// <summary>Detaches the signal from its parents. Its token remains usable.</summary>
    public void Dispose()
    {
        foreach (var parent in _parents)
        {
            lock (parent._gate)
            {
                parent._children.Remove(this);
            }
        }

        _parents = [];
    }

    private void Adopt(CancellationSignal child)
    {
        lock (_gate)
        {
            _children.Add(child);
            if (_isSet)
            {
                child.Set();
            }
        }
    }

    private Task Notify()
    {
        lock (_gate)
        {
            _isSet = true;
            DeadlineThread.Remove(_deadline);
            return _callbacks ??= Task.WhenAll([StartCallbacks(), .. _children.Select(static child => child.Notify())]);
        }
    }

    private Task StartCallbacks()
    {
        if (_source is not { } source)
        {
            return Task.CompletedTask;
        }

        // Run the token's callbacks on a dedicated thread. If none is available, use CancelAsync, which still cancels
        // the token at once but runs the callbacks on the thread pool.
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return CallbackThreads.TryRun(Cancel) ? done.Task : source.CancelAsync();

        void Cancel()
        {
            try
            {
                source.Cancel();
            }
            catch (AggregateException error)
            {
                // Log on the thread pool, so that a slow logger does not delay the code that waits for callbacks.
                _ = Task.Run(() => _logger.CallbackFailed(error));
            }

            done.SetResult();
        }
    }
}
