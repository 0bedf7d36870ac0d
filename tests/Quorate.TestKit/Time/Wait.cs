using System.Runtime.CompilerServices;

namespace Quorate.TestKit;

/// <summary>Polls a condition, and names its source text if it does not become true in time.</summary>
public static class Wait
{
    /// <summary>The default limit, which only detects a hang.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    public static Task UntilAsync(
        Func<bool> holds, TimeSpan? limit = null, [CallerArgumentExpression(nameof(holds))] string text = "") =>
        UntilAsync(() => Task.FromResult(holds()), limit, text);

    public static Task UntilAsync(
        Func<Task<bool>> holds, TimeSpan? limit = null, [CallerArgumentExpression(nameof(holds))] string text = "") =>
        Cluster.WaitAsync($"'{text}'", limit ?? Limit, holds);
}
