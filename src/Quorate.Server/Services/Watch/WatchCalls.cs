using System.Collections.Concurrent;
using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>Watches changes as this member applies them. No quorum is involved.</summary>
internal sealed class WatchCalls : IDisposable
{
    private static readonly TimeSpan RecheckInterval = TimeSpan.FromMilliseconds(200);

    private readonly ConcurrentDictionary<WatchSession, bool> _sessions = [];
    private readonly IHostedMember _member;
    private readonly Authorizer _auth;
    private readonly UserLimits _limits;
    private readonly ValueReads _values;
    private readonly TimeProvider _time;
    private readonly StatusTimer _timer;
    private AuthTable _checked = AuthTable.Empty;

    /// <param name="member">The local member.</param>
    /// <param name="auth">Authorizes watchers.</param>
    /// <param name="limits">Counts the watchers of each user.</param>
    /// <param name="values">Reports unreadable values.</param>
    /// <param name="time">Drives the periodic check that watchers still have permission.</param>
    /// <param name="stopping">Cancelled when the node stops.</param>
    public WatchCalls(
        IHostedMember member, Authorizer auth, UserLimits limits, ValueReads values, TimeProvider time,
        CancellationToken stopping)
    {
        _member = member;
        _auth = auth;
        _limits = limits;
        _values = values;
        _time = time;
        Stopping = stopping;
        _timer = new StatusTimer(member, time, RecheckInterval, () => _auth.Table != _checked, Recheck);
    }

    /// <summary>Cancelled when the node stops, which ends every watch.</summary>
    public CancellationToken Stopping { get; }

    /// <summary>Starts a watch, unless it is denied or its first revision is compacted. Dispose the reader.</summary>
    public async ValueTask<Outcome<WatchReader>> BeginAsync(WatchQuery query, Caller caller, MemoryReservation? memory)
    {
        var options = new CallOptions(Deadline.After(_time, ServingGate.DefaultWait), caller);
        if (await _member.WaitUntilServingAsync(options, Stopping) is { } unavailable)
        {
            return unavailable;
        }

        var status = _member.Status;
        // Policies and purges give a key range its own compact revision, which is called its floor.
        var oldestReadable = status.ReadFloors.Of(query.Key.Span, query.RangeEnd.Span);
        if (await _auth.AuthorizeAsync(caller, Privilege.Read(query.Key, query.RangeEnd)) is { } denial)
        {
            return denial;
        }

        // A start revision of 0 means "from now on", which cannot be compacted.
        if (query.From > 0 && query.From < oldestReadable.Value)
        {
            return Failures.Of(ReadError.Compacted, query.From, oldestReadable, status.Revision)!;
        }

        if (!_limits.AddWatcher(caller).TryGet(out var slot, out var error))
        {
            return error;
        }

        if (!Open(caller).TryGet(out var session, out var openFailure))
        {
            slot.Dispose();
            return openFailure;
        }

        return new WatchReader(session, query, Stopping, memory) { Slot = slot };
    }

    /// <summary>
    /// Starts a watch that does not count toward the user's watcher limit. A denied permission or a compacted revision
    /// is reported by the reader, not by this call. Dispose the reader.
    /// </summary>
    public Outcome<WatchReader> Read(WatchQuery query, Caller caller, MemoryReservation? memory = null)
    {
        if (!Open(caller).TryGet(out var session, out var error))
        {
            return error;
        }

        return new WatchReader(session, query, Stopping, memory);
    }

    /// <summary>Like <see cref="Open"/>, but first waits if the member is not yet ready to serve requests.</summary>
    public async ValueTask<Outcome<WatchSession>> OpenAsync(CallOptions options) =>
        await _member.WaitUntilServingAsync(options, Stopping) ?? Open(options.Caller);

    /// <summary>
    /// Opens a session for any number of watchers. The watchers are closed when the local member stops or is replaced.
    /// </summary>
    public Outcome<WatchSession> Open(Caller caller)
    {
        try
        {
            if (_member.Watches is not { Ended.IsCancellationRequested: false } hub)
            {
                return LongCall.Replaced;
            }

            if (_member.CheckServing() is { } unavailable)
            {
                return unavailable;
            }

            var session = new WatchSession(
                hub, _auth, _limits, _values, caller, closed => _sessions.TryRemove(closed, out _));
            _sessions[session] = true;
            return session;
        }
        catch (MemberRestartingException restarting)
        {
            return Failures.Of(restarting);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _timer.Dispose();

    private void Recheck()
    {
        var table = _auth.Table;
        var before = Interlocked.Exchange(ref _checked, table);
        var mayHaveLostPermissions = table.IsEnabled && (table.Revision != before.Revision || !before.IsEnabled);
        if (mayHaveLostPermissions)
        {
            foreach (var (session, _) in _sessions)
            {
                session.Recheck();
            }
        }
    }
}
