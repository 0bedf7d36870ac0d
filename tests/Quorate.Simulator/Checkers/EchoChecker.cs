using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// Checks that a leader treats appends as lost only if a heartbeat response (an echo) shows that the follower received
/// fewer appends than were sent before that heartbeat. Appends sent after the heartbeat may still be in flight.
/// </summary>
internal sealed class EchoChecker
{
    private const string Missed = "it received ";
    private readonly HashSet<(ulong Peer, ulong Leader, string Words)> _echoes = [];

    /// <summary>Called for each message that a member sends.</summary>
    public void Sent(Message message)
    {
        if (message is Message.HeartbeatResponse echo && echo.Received < echo.Sent)
        {
            _echoes.Add((echo.From.Value, echo.To.Value, $"{Missed}{echo.Received} of {echo.Sent}"));
        }
    }

    /// <summary>Called for each event from a Raft core.</summary>
    public void FactHappened(NodeId self, RaftFact fact)
    {
        if (fact is RaftFact.ProbeStarted probe && probe.Because.StartsWith(Missed, StringComparison.Ordinal)
            && !_echoes.Contains((probe.Peer.Value, self.Value, probe.Because)))
        {
            throw new CheckerException("Echo", $"{self} says of {probe.Peer} that {probe.Because}; no echo said so");
        }
    }
}
