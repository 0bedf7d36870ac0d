using Quorate.Raft;

namespace Quorate.Node;

/// <content>Sends and receives KeepAlive frames, and the probes and reports that they carry.</content>
internal sealed partial class PeerSession
{
    // A busy process delays probes too, so only a run of very slow ones indicates distance.
    private const int SlowProbeMs = 15, SlowProbesMin = 4;

    private void SendKeepAlives()
    {
        if (UpTicks % _options.KeepAliveTicks == 0)
        {
            SendClock();
            if (_options.Stopwatch is { } time)
            {
                TrySend(new RoundTripProbe(IsEcho: false, time.GetTimestamp()).ToFrame());
            }
        }

        // Without a clock, nothing is sent above. An empty frame then keeps the peer from timing out.
        if (!_hasSent && _ticksSinceSend >= _options.KeepAliveTicks)
        {
            SendEmptyFrame(PeerFrameKind.KeepAlive);
            _ticksSinceSend = 0;
        }
    }

    private void SendClock()
    {
        if (!HasControlSession && _options.ClusterClock?.CreateReport() is { } report)
        {
            TrySend(report.ToFrame());
        }
    }

    private void SendEmptyFrame(PeerFrameKind kind)
    {
        var buffer = new PeerBuffer();
        var start = PeerFrame.Begin(buffer, kind);
        Invariant.Holds(
            PeerFrame.End(buffer, start),
            $"an empty {kind} frame exceeds the frame limit of {PeerFrame.BodyBytesMax} bytes");
        TrySend(buffer.Written);
    }

    // A keep-alive that carries nothing that we know has done its job by arriving.
    private void OnKeepAlive(ReadOnlySpan<byte> body)
    {
        if (CommitReport.TryRead(body, out var promise))
        {
            PeerPromises?.Note(promise);
        }
        else if (RoundTripProbe.TryRead(body, out var probe))
        {
            OnProbe(probe);
        }
        else if (ClockReport.TryRead(body, out var report))
        {
            _options.ClusterClock?.OnReport(Hello!.Member, report);
        }
    }

    // Echoes a peer's round-trip probe, or records the round-trip time when ours is echoed. Only one echo is sent per
    // tick, so a hung member that no longer ticks goes silent, and its peers' connections to it time out.
    private void OnProbe(RoundTripProbe probe)
    {
        if (!probe.IsEcho && !_hasEchoed)
        {
            _hasEchoed = true;
            TrySend((probe with { IsEcho = true }).ToFrame());
        }
        else if (probe is { IsEcho: true, IsChallenge: true })
        {
            // A challenge tests whether this peer still runs while another process claims to be the same member.
            _hub.OnChallengeEchoed(this, probe);
        }
        else if (probe.IsEcho && _options.Stopwatch?.GetElapsedTime(probe.Timestamp) is { Ticks: >= 0 } elapsed)
        {
            _slowProbes = elapsed.TotalMilliseconds < SlowProbeMs ? 0 : Math.Min(_slowProbes + 1, SlowProbesMin);
            Figures?.ProbeEchoed(elapsed);
        }
    }
}
