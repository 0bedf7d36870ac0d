using Microsoft.Extensions.Logging;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>Every log message about peers, in one place: ids 1200 to 1299, never reused.</summary>
internal static partial class PeerLog
{
    [LoggerMessage(1200, LogLevel.Information, "Connected to peer \"{Peer}\".")]
    public static partial void LinkUp(this ILogger logger, string peer);

    [LoggerMessage(EventId = 1201, Message = "Lost connection to peer \"{Peer}\": {Why}.")]
    public static partial void LinkDown(this ILogger logger, LogLevel level, string peer, string why);

    [LoggerMessage(1202, LogLevel.Warning, "Cannot reach peer \"{Peer}\" at {Urls}: {Why}. Retrying.")]
    public static partial void Unreachable(this ILogger logger, string peer, string urls, string why);

    [LoggerMessage(1203, LogLevel.Warning, "Rejected the peer at {Remote} ({Because}): {Words}.")]
    public static partial void Refused(this ILogger logger, string remote, RefusedBecause because, string words);

    [LoggerMessage(1204, LogLevel.Warning, "The peer at {Remote} rejected this node ({Because}): {Words}.")]
    public static partial void RefusedByPeer(this ILogger logger, string remote, RefusedBecause because, string words);

    [LoggerMessage(1205, LogLevel.Warning, "Closed the peer connection with {Remote}: it sent {What}.")]
    public static partial void Garbage(this ILogger logger, string remote, string what);

    [LoggerMessage(
        1206, LogLevel.Warning,
        "Timing settings differ: \"{Peer}\" has a heartbeat interval of {Theirs} ms and an election timeout of "
        + "{TheirElection} ms; this member has {Ours} ms and {OurElection} ms.")]
    public static partial void TimingDiffers(
        this ILogger logger, string peer, uint theirs, uint theirElection, uint ours, uint ourElection);

    [LoggerMessage(
        1207, LogLevel.Information, "Suppressed {Count} more messages about peer connections closed for invalid data.")]
    public static partial void GarbageNotLogged(this ILogger logger, long count);

    [LoggerMessage(1209, LogLevel.Warning, "Peer \"{Peer}\" rejected {Refusal}: it runs a different version.")]
    public static partial void FrameRefusedByPeer(this ILogger logger, string peer, FrameRefusal refusal);

    [LoggerMessage(
        1210, LogLevel.Warning,
        "{Remote} sent an HTTP request to the peer port; clients must use {ClientUrls}. Logged at most once a minute.")]
    public static partial void ClientAtPeerPort(this ILogger logger, string remote, string clientUrls);

    [LoggerMessage(
        1211, LogLevel.Warning,
        "Peer \"{Peer}\" accepts this process, but has rejected another process, at {Remote} with boot id {BootId}, "
        + "that runs as this member on a copy of its data directory. If this process is ready, stop the other one, "
        + "whose status reports \"twin\".")]
    public static partial void TwinSeen(this ILogger logger, string remote, string bootId, string peer);

    [LoggerMessage(
        1212, LogLevel.Warning,
        "Clock skew: this member's clock is {Seconds} s {Direction} the cluster time, which history uses instead. "
        + "Check time synchronization (NTP) on all members.")]
    public static partial void ClockSkewed(this ILogger logger, long seconds, string direction);

    [LoggerMessage(1213, LogLevel.Information, "This member's clock agrees with the cluster time again.")]
    public static partial void ClockRecovered(this ILogger logger);

    [LoggerMessage(1214, LogLevel.Information, "The other cluster no longer calls this node. Serving clients again.")]
    public static partial void ForeignCallsEnded(this ILogger logger);

    [LoggerMessage(1215, LogLevel.Warning, "Rejecting client requests: {Why}.")]
    public static partial void ForeignCallsBegan(this ILogger logger, string why);

    // Id 1216 is retired.
}
