namespace Quorate.Node;

/// <summary>
/// Computes the timeout of a stalled snapshot transfer. The timeout grows with the bytes already transferred, because
/// aborting would waste them.
/// </summary>
internal static class TransferPatience
{
    private const long BytesPerElection = 4 * 1024 * 1024;
    private const int ExtraElectionsMax = 300;

    /// <summary>Returns how many ticks a snapshot transfer may stall before it is aborted.</summary>
    /// <param name="options">The settings of the member.</param>
    /// <param name="elections">The base timeout, as a number of election timeouts.</param>
    /// <param name="bytes">The bytes transferred so far, which extend the timeout.</param>
    public static long Ticks(MemberOptions options, int elections, long bytes) =>
        (elections + Math.Min(bytes / BytesPerElection, ExtraElectionsMax)) * options.ElectionTicks;
}
