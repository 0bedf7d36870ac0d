using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>A prefix's policy and usage.</summary>
/// <param name="Policy">The policy.</param>
/// <param name="Used">The current keys and values.</param>
/// <param name="Space">The space that it holds with its history.</param>
/// <param name="MaxStoredBytes">The size that this space may reach at present; 0 if it has no such limit.</param>
internal sealed record PrefixReport(PrefixPolicy Policy, PrefixUsage Used, PrefixSpace Space, long MaxStoredBytes);
