namespace Quorate.Node;

/// <summary>
/// Who is called when work has come to an idle pump. The node's is told whether it may be pumped on the calling thread.
/// </summary>
internal sealed record HostSignals(
    Action<bool> Node, Action Apply, Action Background, Action Host, Action Watches)
{
    /// <summary>Nobody.</summary>
    public static HostSignals None { get; } =
        new(static _ => { }, static () => { }, static () => { }, static () => { }, static () => { });

    /// <inheritdoc cref="ApplyLoop.BriefSignal"/>
    public Action? BriefApply { get; init; }

    /// <summary>Called when watch events need values from disk. If null, the watch pump reads them itself.</summary>
    public Action? WatchReads { get; init; }

    /// <summary>There may be work everywhere.</summary>
    public void All()
    {
        Node(false);
        Apply();
        Background();
    }
}
