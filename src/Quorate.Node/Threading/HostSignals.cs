namespace Quorate.Node;

/// <summary>
/// The callbacks that wake idle loops. The argument of <c>Node</c> says whether the node loop may run on the calling
/// thread.
/// </summary>
internal sealed record HostSignals(
    Action<bool> Node, Action Apply, Action Background, Action Host, Action Watches)
{
    /// <summary>Callbacks that do nothing.</summary>
    public static HostSignals None { get; } =
        new(static _ => { }, static () => { }, static () => { }, static () => { }, static () => { });

    /// <inheritdoc cref="ApplyLoop.BriefSignal"/>
    public Action? BriefApply { get; init; }

    /// <summary>Called when watch events need values from disk. If null, the watch loop reads them itself.</summary>
    public Action? WatchReads { get; init; }

    /// <summary>Wakes the node, apply and background loops.</summary>
    public void All()
    {
        Node(false);
        Apply();
        Background();
    }
}
