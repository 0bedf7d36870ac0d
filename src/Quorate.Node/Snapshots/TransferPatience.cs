namespace Quorate.Node;

/// <summary>
/// Computes the timeout of a stalled snapshot transfer. The timeout grows with the bytes already transferred, because
/// aborting would waste them.
/// </summary>
internal static class TransferPatience
{
    private const long BytesPerElection = 4 * 1024 * 1024;
    private const int ExtraElectionsMax = 300;

    /// <summary>The limit in ticks.</summary>
    /// <param name="options">The settings of the member.</param>
    /// <param name="elections">The limit in election timeouts for a transfer that has just begun.</param>
    /// <param name="bytes">How much has been transferred.</param>
    public static long Ticks(MemberOptions options, int elections, long bytes) =>
        (elections + Math.Min(bytes / BytesPerElection, ExtraElectionsMax)) * options.ElectionTicks;
}
