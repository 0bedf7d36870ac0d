using Microsoft.Extensions.Logging;
using Quorate.Raft;

namespace Quorate.Node;

/// <content>
/// Callbacks from sessions. Each updates the hub's state under the lock, then notifies and logs outside it.
/// </content>
public sealed partial class PeerHub
{
    private ulong _formerId;

    /// <summary>
    /// The member id under which a running cluster last dialed this node by its name, while expecting another data
    /// directory; <c>None</c> if none has. A node that has lost its directory cannot learn that id in any other way.
    /// </summary>
    internal NodeId FormerId => new(Volatile.Read(ref _formerId));

    /// <summary>Validates a peer's Hello. Returns the rejection, or null.</summary>
    internal HandshakeRejection? CheckHello(PeerSession session, PeerHello hello)
    {
        var own = _options.HelloTo(session.Dialed);
        if (hello.ExpectsOtherDirectoryOf(own))
        {
            Volatile.Write(ref _formerId, hello.Expected.Value);
        }

        var known = _options.KnownDirectory(hello.Member);
        HandshakeRejection? rejection;
        PeerSession[] others = [];
        var succession = Succession.Accepted;
        lock (_gate)
        {
            var link = Find(hello.Member);
            rejection = HandshakeValidator.Check(
                own, hello, known ?? link?.FirstDirectoryId, _removed.Contains(hello.Member));
            if (rejection is null && _twin is { } twin)
            {
                rejection = HandshakeValidator.RejectAsTwin(own, twin.By);
            }

            if (rejection is null && link is not null)
            {
                // Another process of this member may still be connected: its predecessor, or a duplicate.
                others = [.. link.WithOtherProcess(hello)];
                var active = Array.Find(others, other => other.SilentTicks < _options.SuccessionTicks);
                var isSilent = others.Length > 0 || (link.HasSilentProcess && link.IsOtherProcess(hello));
                succession = link.Arbiter.Check(hello, session.Url, active, isSilent, link.Info);
                rejection = HandshakeValidator.CheckSuccession(own, hello, session.Remote, succession);
                if (succession == Succession.NotAtAddress)
                {
                    // The next dial shows which of the two processes holds the member's address.
                    link.Redial.Reset();
                }
            }

            if (rejection is null && link is null && _links.Length >= _options.PeersMax)
            {
                rejection =
                    new HandshakeRejection(RefusedBecause.TooMany, $"{own} has too many peers to accept {hello}");
            }
        }

        foreach (var other in others)
        {
            if (rejection is null)
            {
                other.End("replaced by a connection from a new process of that member");
            }
            else if (succession == Succession.NotAtAddress)
            {
                other.End("it does not respond, and another process of that member is calling");
            }
            else if (succession == Succession.Undecided)
            {
                // An echo proves that the connected process is still running beside the new one.
                other.TrySend(RoundTripProbe.Challenge(hello.BootNonce).ToFrame());
            }
        }

        // Two causes of differing cluster ids get a more helpful message: this node has lost its data directory while
        // its old peers still dial it, or the two were bootstrapped with different flags.
        if (rejection is { Because: RefusedBecause.ForeignCluster }
            && _options.WipedNodeGuard?.OnForeignCall(own, hello) is { } conflict)
        {
            return new HandshakeRejection(RefusedBecause.ForeignCluster, conflict.Message);
        }

        if (rejection is { Because: RefusedBecause.ForeignCluster }
            && ClusterMismatch.Explain(own, hello, _options.BootstrapToken, _options.Members(), FormerId) is { } cause)
        {
            return new HandshakeRejection(RefusedBecause.ForeignCluster, cause);
        }

        // The peer's cluster has added this node. The node must take its new identity before a handshake can succeed.
        if (rejection is { Because: RefusedBecause.Joining })
        {
            Sink.Invited(new Invitation(hello.ClusterId, hello.Expected, hello.ExpectedName)
            {
                From = $"\"{hello.Name}\" at {session.Remote}",
            });
        }

        return rejection;
    }

    /// <inheritdoc cref="ProcessArbiter.OnChallengeEchoed"/>
    internal void OnChallengeEchoed(PeerSession session, RoundTripProbe echo)
    {
        lock (_gate)
        {
            Find(session.Hello!.Member)?.Arbiter.OnChallengeEchoed(echo.Timestamp);
        }
    }

    /// <summary>The terms and indexes that this process has reported as durable, or found on disk at startup.</summary>
    internal Promise[] OwnPromises => _own.ToArray();

    /// <summary>The terms and indexes that a peer has reported as durable.</summary>
    internal Promise[] PromisesOf(NodeId peer)
    {
        lock (_gate)
        {
            return Find(peer)?.Promises.ToArray() ?? [];
        }
    }

    /// <summary>
    /// Rejects a peer that has lost acknowledged writes. <c>known</c> holds the terms and log indexes that the peer had
    /// reported as durable before we sent our Hello. <c>reported</c> holds those that it reports now.
    /// </summary>
    internal HandshakeRejection? CheckPromises(PeerSession session, Promise[] known, Promise[] reported)
    {
        var hello = session.Hello!;
        lock (_gate)
        {
            // Only a process's own later messages can overtake its Accept. What another one has reported counts too.
            if (Find(hello.Member) is { } link && link.IsOtherProcess(hello))
            {
                known = link.Promises.ToArray();
            }
        }

        var hasLostWrites = !hello.Damaged && Promises.FindBroken(known, reported) is not null;
        return hasLostWrites ? HandshakeValidator.RejectWentBack(hello) : null;
    }

    /// <summary>Builds our Hello for a session, including the identity that we expect from the peer.</summary>
    internal PeerHello HelloFor(PeerSession session)
    {
        if (session.IsInquiry || session.Hello is { IsInquiry: true })
        {
            return _options.HelloTo(NodeId.None) with { IsInquiry = session.IsInquiry };
        }

        var expected = session.IsDialed ? session.Dialed : session.Hello!.Member;
        lock (_gate)
        {
            var link = Find(expected);
            return _options.HelloTo(expected) with
            {
                TicksRun = (ulong)_ticks,
                IsInvitation = session.IsDialed && link is { IsInvited: true, Info.Directory: var directory }
                    && directory != UInt128.Zero,
                ExpectedDirectory = link?.Info?.Directory ?? UInt128.Zero,
                ExpectedName = link?.Info?.Name ?? "",
            };
        }
    }

    /// <summary>Called when a node responds to a probe.</summary>
    internal void OnFound(PeerSession session, PeerHello hello)
    {
        var rejection = HandshakeValidator.CheckProtocol(_options.HelloTo(NodeId.None), hello);
        Sink.InquiryEnded(session.Inquiry, new InquiryResult(
            rejection is null ? hello : null, IsOtherProtocol: rejection is not null, rejection?.Words ?? ""));
    }

    /// <summary>
    /// Called when both sides have accepted the handshake. Returns false if another process of the same member has
    /// connected during it.
    /// </summary>
    internal bool TryRegister(PeerSession session)
    {
        var hello = session.Hello!;
        PeerSession? older;
        bool isNews;
        bool comparesTiming;
        lock (_gate)
        {
            if (!_sessions.Contains(session))
            {
                // Another thread has closed the session meanwhile.
                return true;
            }

            var link = FindOrAdd(hello.Member);
            if (link.WithOtherProcess(hello).Any())
            {
                return false;
            }

            isNews = !link.IsUp;
            older = link.Enter(session, hello);
            session.PeerPromises = link.Promises;
            session.Figures = link.Output.Figures;
            link.DialFailures.Clear();
            link.FailedDial = null;
            link.MayReportExit = true;
            comparesTiming = !link.TimingWasCompared;
            link.TimingWasCompared = true;
            _rejections.Forget(hello.Member);
            if (isNews)
            {
                _linkEvents.AddUp(hello.Member, hello);
            }
        }

        older?.End("replaced by a newer connection");
        LogUp(session, hello, isNews, comparesTiming);
        _linkEvents.Deliver(Sink);
        return true;
    }

    /// <summary>Called when a session has closed.</summary>
    internal void OnEnded(PeerSession session, bool wasUp, bool isDialRefused, string why)
    {
        PeerLink? link;
        var isNews = false;

        // The dial failed before the link came up, and not because of a lasting rejection, which OnRejected records.
        var isUnreached = session is { IsDialed: true, WasRejected: false } && !wasUp;
        bool isStopping;
        lock (_gate)
        {
            isStopping = _closed;
            _sessions.Remove(session);
            link = Find(session.IsDialed ? session.Dialed : session.Hello?.Member ?? NodeId.None);
            if (link is not null)
            {
                isNews = Unlink(link, session, wasUp, isDialRefused);
                if (isUnreached)
                {
                    link.FailedDial = new PeerAway(link.Id, Refused: null, IsByPeer: false)
                    {
                        Message = session.Unsettled,
                        TlsError = session.TlsError,
                    };
                }
            }
        }

        // An inquiry asks which node is at an address. Without a Hello, its caller has had no result yet.
        if (session is { IsInquiry: true, Hello: null })
        {
            Sink.InquiryEnded(session.Inquiry, new InquiryResult(null, IsOtherProtocol: false, why));
        }

        if (isNews)
        {
            // A link that closes during shutdown needs no warning, because the shutdown itself has been logged.
            var level = isStopping ? LogLevel.Debug : LogLevel.Warning;
            _logger.LinkDown(level, link!.Info?.Name ?? session.Hello?.Name ?? link.Id.ToString(), why);
        }
        else if (isUnreached && session.TlsError is null)
        {
            LogUnreachable(link, why);
        }

        _linkEvents.Deliver(Sink);
    }

    /// <summary>A handshake was rejected by us, or by the other side.</summary>
    internal void OnRejected(PeerSession session, HandshakeRejection rejection, bool byPeer)
    {
        Metrics.HandshakeRejected(rejection.Because);
        bool isNews;
        lock (_gate)
        {
            var link = session.IsDialed ? Find(session.Dialed) : null;
            if (link is not null)
            {
                link.FailedDial = new PeerAway(link.Id, rejection.Because, byPeer)
                {
                    Message = rejection.Words,
                    TlsError = rejection.Because == RefusedBecause.TlsRequired ? rejection.Words : null,
                };
            }

            isNews = !rejection.IsTransient && TryRecordRejection(session, link, rejection, byPeer);
        }

        switch (rejection.Because)
        {
            case RefusedBecause.Removed when byPeer:
                Sink.ToldRemoved();
                break;

            // WentBack means that the rejected member has lost writes that it had acknowledged.
            case RefusedBecause.WentBack when byPeer:
                Sink.ToldWentBack();

                // Do not log here. The node loop logs that this member has lost writes, with recovery instructions.
                return;
            case RefusedBecause.WentBack:
                OnWentBack(session);
                break;

            // A twin is a second running process with the same member identity. The peer may restart and forget this
            // process, so it must stay away by itself. Only a peer that we have dialed is believed, because a caller
            // may be a copy too.
            case RefusedBecause.Twin when byPeer && session.IsDialed:
                var conflict = new IdentityConflict("twin", $"this process was rejected: {rejection.Words}");
                _twin = new TwinRejection(session.Dialed, conflict);
                EndSessions("this process was rejected as a twin");
                break;
            case RefusedBecause.Twin when isNews && !byPeer:
                WarnConnectedTwin(session);
                break;
        }

        if (isNews && byPeer)
        {
            _logger.RefusedByPeer(session.Remote, rejection.Because, rejection.Words);
        }
        else if (isNews)
        {
            _logger.Refused(session.Remote, rejection.Because, rejection.Words);
        }
    }

    /// <summary>Handles a peer's warning that a second process is running with this member's identity.</summary>
    internal void OnTwinSeen(PeerSession session, in TwinSeen seen)
    {
        bool isNews;
        lock (_gate)
        {
            isNews = _twinReported != seen.BootNonce;
            _twinReported = seen.BootNonce;
        }

        if (isNews)
        {
            _logger.TwinSeen(seen.Remote, $"{seen.BootNonce:x16}", session.Hello!.Name);
        }
    }

    /// <summary>
    /// Called when a client sends HTTP to the peer port. It gets a response that names the client port.
    /// </summary>
    internal void OnHttp(PeerSession session)
    {
        Metrics.GarbageReceived();
        bool mayLog;
        lock (_gate)
        {
            mayLog = _rejections.MayLogHttp();
        }

        if (mayLog)
        {
            _logger.ClientAtPeerPort(session.Remote, string.Join(", ", _options.AdvertisedClientUrls));
        }
    }

    /// <summary>Called when a session is closed because it received invalid data.</summary>
    internal void OnGarbage(PeerSession session, string what)
    {
        Metrics.GarbageReceived();
        bool mayLog;
        lock (_gate)
        {
            mayLog = _rejections.MayLogGarbage();
        }

        if (mayLog)
        {
            _logger.Garbage(session.Remote, what);
        }
    }

    // Whether a handshake rejection is new and should be logged. A member that has lost acknowledged writes or runs as
    // two processes is rejected on every connection, so those rejections are logged only once for the member.
    private bool TryRecordRejection(PeerSession session, PeerLink? dialed, in HandshakeRejection rejection, bool byPeer)
    {
        if (rejection.IsOfMember && byPeer)
        {
            return _rejections.IsNews(_options.Self, _options.DirectoryId, rejection.Because);
        }

        if (session.IsDialed && !rejection.IsOfMember)
        {
            return dialed is not null && dialed.DialFailures.IsNewRejection(rejection.Because);
        }

        return _rejections.IsNews(session.Hello!.Member, session.Hello.DirectoryId, rejection.Because);
    }

    // Called after rejecting a second process that claims a peer's identity. Sends a warning to the first process,
    // which is still connected.
    private void WarnConnectedTwin(PeerSession rejected)
    {
        var buffer = new PeerBuffer();
        new TwinSeen(rejected.Hello!.BootNonce, rejected.Remote).Write(buffer);
        foreach (var session in SessionsWith(rejected.Hello.Member))
        {
            if (session.IsUp && session.TrySend(buffer.Written))
            {
                return;
            }
        }
    }

    private void OnWentBack(PeerSession rejected)
    {
        var hello = rejected.Hello!;
        foreach (var session in SessionsWith(hello.Member))
        {
            if (session != rejected && session.Hello?.BootNonce == hello.BootNonce)
            {
                session.End("the peer has lost writes that it had acknowledged");
            }
        }

        // A process that is still connected has passed the same check, so its acknowledgements count.
        lock (_gate)
        {
            if (Find(hello.Member) is not { IsUp: true })
            {
                _linkEvents.AddWentBack(hello.Member);
            }
        }

        _linkEvents.Deliver(Sink);
    }

    private IEnumerable<PeerSession> SessionsWith(NodeId peer)
    {
        lock (_gate)
        {
            return Find(peer) is { } link ? new[] { link.Dialed, link.Accepted }.OfType<PeerSession>().ToArray() : [];
        }
    }

    // Removes a closed session from the peer's connection state. Returns true if it was the last connection to the
    // peer.
    private bool Unlink(PeerLink link, PeerSession session, bool wasUp, bool isDialRefused)
    {
        var wasLinked = link.IsUp;
        link.CountFailure(session, _options.SilenceTicksMax);
        link.Leave(session);
        if (session.IsDialed)
        {
            // Only a connection that has lasted resets the backoff, so that a flapping peer is not dialed in a loop.
            Reschedule(link.Redial, wasStable: wasUp && session.UpTicks >= _options.RedialTicksMax);
        }

        var isLoss = wasLinked && !link.IsUp;
        var isAtRecordedUrl = link.Info?.PeerUrls.Contains(session.Url) is true;
        var isWithLastProcess = session.Hello is { } hello && !link.IsOtherProcess(hello);
        if (isLoss)
        {
            link.HasSilentProcess = session.SilentTicks >= _options.SuccessionTicks;
        }
        else if (isAtRecordedUrl && !session.IsUnanswered && !isWithLastProcess)
        {
            link.HasSilentProcess = false;
        }

        if (isLoss)
        {
            _linkEvents.AddDown(link.Id, rejected: false);
        }
        else if (isDialRefused && !link.IsUp && link.MayReportExit && isAtRecordedUrl)
        {
            // A refused connection means that the host is up but the peer's process has exited. Report the exit only
            // once per disconnection, and only if the refusal came from one of the member's configured addresses.
            link.MayReportExit = false;
            _linkEvents.AddDown(link.Id, rejected: true);
        }

        if (link.IsForgettable(_removed))
        {
            Volatile.Write(ref _links, Array.FindAll(_links, other => other != link));
        }

        return isLoss;
    }

    private static void Reschedule(RedialTimer redial, bool wasStable)
    {
        if (wasStable)
        {
            redial.Reset();
        }
        else
        {
            redial.Failed();
        }
    }

    private void LogUp(PeerSession session, PeerHello hello, bool isNews, bool comparesTiming)
    {
        if (isNews)
        {
            _logger.LinkUp(hello.Name);
        }

        var own = _options.HelloTo(NodeId.None);
        if (comparesTiming && (hello.HeartbeatMs != own.HeartbeatMs || hello.ElectionMs != own.ElectionMs))
        {
            _logger.TimingDiffers(hello.Name, hello.HeartbeatMs, hello.ElectionMs, own.HeartbeatMs, own.ElectionMs);
        }
    }

    // Logs only after a delay, because the peer may just be starting or restarting.
    private void LogUnreachable(PeerLink? link, string why)
    {
        MemberInfo? info;
        IReadOnlyList<string> urls;
        lock (_gate)
        {
            info = link?.Info;
            if (info is null || link!.IsUp || !link.DialFailures.MayLogUnreachable())
            {
                return;
            }

            urls = link.AddressesToTry(_options.SaidAddresses);
        }

        _logger.Unreachable(info.Name, string.Join(", ", urls), why);
    }
}
