namespace Quorate.Node;

/// <summary>
/// The callbacks that wake a member's idle loops. The <c>Node</c> callback's argument specifies whether the node loop
/// may run inline on the calling thread.
/// </summary>
internal sealed record HostSignals(
    Action<bool> Node, Action Apply, Action Background, Action Host, Action Watches)
{
    /// <summary>Callbacks that do nothing.</summary>
    public static HostSignals None { get; } =
        new(static _ => { }, static () => { }, static () => { }, static () => { }, static () => { });

    /// <inheritdoc cref="ApplyLoop.BriefSignal"/>
    public Action? BriefApply { get; init; }

    /// <summary>
    /// Signals that values must be read from disk for watch events. If this callback is null, the watch loop reads the
    /// values itself.
    /// </summary>
    public Action? WatchReads { get; init; }

    /// <summary>The source of ticks, if it delivers them late to an idle member.</summary>
    public Ticker? Ticker { get; init; }

    /// <summary>Wakes the node, apply and background loops.</summary>
    public void All()
    {
        Node(false);
        Apply();
        Background();
    }
}
