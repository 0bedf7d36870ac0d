namespace Quorate.Node;

/// <summary>
/// The callbacks that wake a member's idle loops. Passing true to <c>Node</c> allows the node loop to run inline on the
/// calling thread.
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
