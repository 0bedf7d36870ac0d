namespace Quorate.ServiceDiscovery;

/// <summary>A registration that has left the catalog. Requests that were resolved to it go elsewhere.</summary>
/// <param name="Instance">The last version of the registration.</param>
/// <param name="At">The timestamp at which this process saw the removal.</param>
/// <param name="Grace">Completes when requests should stop waiting for a replacement.</param>
internal sealed record Removal(ServiceInstance Instance, long At, Task Grace)
{
    /// <summary>How long a removal is remembered.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);
}
