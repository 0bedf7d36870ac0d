using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// The term and index that a member has reported as durable in one group; see <see cref="Promises"/>.
/// </summary>
/// <param name="Group">The group.</param>
/// <param name="Durable">Its term, and the last entry that it acknowledged in that term.</param>
internal readonly record struct Promise(GroupId Group, EntryId Durable);

/// <summary>
/// The highest term and index that a member has reported as durable, per group. The values on its disk can never be
/// lower: terms never decrease, and acknowledged entries are not removed within a term. So a member that later reports
/// less has lost data. Thread-safe.
/// </summary>
internal sealed class Promises
{
    private readonly Lock _gate = new();
    private Promise[] _promises = [];

    /// <summary>
    /// Records the term and index that the member reports as durable, unless it has reported higher ones before.
    /// </summary>
    public void Note(in Promise promise)
    {
        lock (_gate)
        {
            for (var i = 0; i < _promises.Length; i++)
            {
                if (_promises[i].Group == promise.Group)
                {
                    if (promise.Durable > _promises[i].Durable)
                    {
                        _promises[i] = promise;
                    }

                    return;
                }
            }

            _promises = [.. _promises, promise];
        }
    }

    /// <summary>Returns a copy of the highest reported term and index of each Raft group.</summary>
    public Promise[] ToArray()
    {
        lock (_gate)
        {
            return [.. _promises];
        }
    }

    /// <summary>
    /// Detects data loss: a member now reports a lower durable term and index than it did before. Returns the earlier
    /// report for the first such Raft group, or null if there is none.
    /// </summary>
    /// <param name="known">The earlier reports.</param>
    /// <param name="reported">The current reports. Groups that are missing here are not checked.</param>
    public static Promise? FindBroken(Promise[] known, Promise[] reported)
    {
        foreach (var before in known)
        {
            if (Array.Exists(reported, now => now.Group == before.Group && now.Durable < before.Durable))
            {
                return before;
            }
        }

        return null;
    }

    /// <summary>
    /// Writes the handshake's Accept frame, with this member's durable term and index in each Raft group. The peer
    /// compares them with earlier reports to detect data loss.
    /// <code>| count u8 | for each: group u32, term u64, index u64 |</code>
    /// </summary>
    public static void WriteAccept(PeerBuffer target, Promise[] promises)
    {
        var start = PeerFrame.Begin(target, PeerFrameKind.Accept);
        target.U8((byte)promises.Length);
        foreach (var promise in promises)
        {
            target.U32(promise.Group.Value);
            target.Id(promise.Durable);
        }

        Invariant.Holds(
            PeerFrame.End(target, start),
            $"an accept for {promises.Length} groups exceeds the frame limit of {PeerFrame.BodyBytesMax} bytes");
    }

    /// <summary>
    /// Reads the handshake's Accept frame. Trailing bytes are ignored, so that later versions can add fields.
    /// </summary>
    public static bool TryReadAccept(ReadOnlySpan<byte> body, out Promise[] promises)
    {
        var reader = new PeerReader(body);
        reader.Bytes(PeerFrame.BodyHeadBytes);
        promises = new Promise[reader.U8()];
        for (var i = 0; i < promises.Length; i++)
        {
            promises[i] = new Promise(new GroupId(reader.U32()), reader.Id());
        }

        return !reader.Failed;
    }

    /// <summary>
    /// Returns the term and index that the sender must have persisted before sending this vote message or append
    /// response. Returns null for other messages, which are sent without waiting for an fsync.
    /// </summary>
    public static EntryId? Of(Message message) => message switch
    {
        Message.AppendResponse response => new EntryId(
            response.Term, response.Accepted ? response.Index : LogIndex.Zero),
        Message.VoteResponse or Message.VoteRequest => new EntryId(message.Term, LogIndex.Zero),
        _ => null,
    };
}
