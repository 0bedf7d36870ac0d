namespace Quorate.Node;

/// <summary>The damaged files that a member has found since startup and no longer uses.</summary>
/// <param name="Files">The number of files.</param>
/// <param name="Latest">The path at which the most recent one is kept for inspection.</param>
public sealed record DamageReport(int Files, string Latest);
