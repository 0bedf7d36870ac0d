using System.Buffers;
using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// Publishes this member's name and client URLs through the Raft log, retrying until the replicated member table has
/// them. If the state machine rejects the command, the publisher backs off exponentially, because each retry adds an
/// entry to every member's log.
/// </summary>
internal sealed class AttributePublisher(MemberAttributes ours, int retryTicks) : IProposalWaiter
{
    private const int DoublingsMax = 10;
    private bool _underWay;
    private int _rejections;
    private long _nextTick;

    /// <summary>The URLs to publish. Those of an embedded node may become known after it has started.</summary>
    public IReadOnlyList<string> ClientUrls { get; set; } = ours.ClientUrls;

    /// <summary>The command to propose now, or null.</summary>
    public byte[]? Next(MemberTable table, bool hasLeader, long tick)
    {
        if (!hasLeader || Volatile.Read(ref _underWay) || tick < _nextTick || IsPublished(table))
        {
            return null;
        }

        _nextTick = tick + ((long)retryTicks << Math.Min(Volatile.Read(ref _rejections), DoublingsMax));
        Volatile.Write(ref _underWay, true);
        var bytes = new ArrayBufferWriter<byte>();
        CommandCodec.Write(new MemberPublishCommand(ours.Id, ours.Name, ClientUrls), bytes);
        return bytes.WrittenSpan.ToArray();
    }

    /// <inheritdoc/>
    public void Completed(in ProposeOutcome outcome)
    {
        var isRejected = outcome.IsDone && outcome.Result.Error != ApplyError.None;
        Volatile.Write(ref _rejections, isRejected ? _rejections + 1 : 0);
        Volatile.Write(ref _underWay, false);
    }

    private bool IsPublished(MemberTable table) =>
        table.Find(ours.Id) is { } known
        && known.Name == ours.Name
        && known.ClientUrls.SequenceEqual(ClientUrls);
}
