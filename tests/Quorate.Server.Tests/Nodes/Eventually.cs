namespace Quorate.Server.Tests.Nodes;

/// <summary>Waits for a condition; the limit is far beyond what a slow machine needs.</summary>
internal static class Eventually
{
    public static Task HoldsAsync(Func<bool> condition) => HoldsAsync(() => Task.FromResult(condition()));

    public static Task HoldsAsync(Func<Task<bool>> condition) =>
        Cluster.WaitAsync("expected state", TimeSpan.FromMinutes(2), condition);
}
