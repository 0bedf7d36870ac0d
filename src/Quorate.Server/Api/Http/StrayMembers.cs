using System.Net;
using Microsoft.Extensions.Logging;
using Quorate.Node;

namespace Quorate.Server.Api.Http;

/// <summary>
/// Handles members that connect to the client port by mistake. They are rejected in the peer protocol, and logged at
/// most once a minute.
/// </summary>
internal sealed class StrayMembers(MemberOptions settings, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan Quiet = TimeSpan.FromMinutes(1);
    private readonly Lock _gate = new();
    private readonly string _peerUrls = string.Join(", ", settings.AdvertisePeerUrls);
    private long? _reportedAt;

    /// <summary>Checks whether a connection starts with the peer protocol's handshake.</summary>
    /// <returns>The rejection to send, which names the peer address; null if this is not a peer handshake.</returns>
    public byte[]? RejectHandshake(ReadOnlySpan<byte> bytes, EndPoint? remote)
    {
        if (StrayHello.NameOf(bytes) is not { } name)
        {
            return null;
        }

        if (MayLog())
        {
            logger.MemberAtClientPort(name, $"{remote}", _peerUrls);
        }

        return StrayHello.Refuse(
            $"this is the client port of \"{settings.Name}\"; use its peer address, {_peerUrls}");
    }

    private bool MayLog()
    {
        lock (_gate)
        {
            var may = _reportedAt is not { } at || time.GetElapsedTime(at) >= Quiet;
            _reportedAt = may ? time.GetTimestamp() : _reportedAt;
            return may;
        }
    }
}
