namespace Quorate.Mvcc;

/// <summary>
/// Lowers existing timestamps that lie in the future, after a clock that had jumped ahead was set back.
/// </summary>
/// <param name="LastStampMs">
/// The newest timestamp that the leader saw. The command has no effect if the store has a newer one.
/// </param>
/// <param name="NowMs">The corrected time.</param>
internal sealed record CorrectClockCommand(long LastStampMs, long NowMs) : Command;
