using Quorate.Client.Calls;
using Quorate.Protocol;

namespace Quorate.Client;

/// <summary>The errors with which a stream fails its watches.</summary>
internal static class WatchErrors
{
    public static ObjectDisposedException Disposed() => new(nameof(QuorateClient));

    public static QuorateException Interrupted() =>
        new(QuorateErrorReason.Compacted, "the watch was interrupted; read the keys again");

    public static QuorateException TooLarge() => new(
        QuorateErrorReason.TooLarge,
        "the events of one revision do not fit in this process's memory; watch fewer keys or omit the previous values, "
        + "or raise the memory limit");

    /// <summary>Converts the response with which a member has rejected or canceled a watch.</summary>
    public static QuorateException Canceled(WatchResponse response, Endpoint endpoint) =>
        response.CompactRevision > 0
            ? new QuorateException(
                QuorateErrorReason.Compacted,
                $"the watch needs revisions that have been compacted; the oldest available revision is "
                + $"{response.CompactRevision}. Read the keys again and watch from that read's revision")
            {
                CompactRevision = response.CompactRevision,
                Endpoint = endpoint.Name,
            }
            : CallFault.OfCancelReason(response.CancelReason, endpoint);
}
