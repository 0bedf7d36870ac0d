using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Quorate.Client;

namespace Shared;

/// <summary>
/// The health check of a background loop. It is unhealthy while the cluster denies the loop, which only an operator can
/// fix, and degraded while the loop fails for another reason, such as an outage.
/// </summary>
internal static class LoopHealth
{
    /// <summary>The tag of these health checks.</summary>
    public const string Tag = "quorate-background";

    /// <summary>Adds a check, which runs only in an application that calls <c>AddHealthChecks</c>.</summary>
    public static void Add(IServiceCollection services, string name, Func<IServiceProvider, IHealthCheck> find) =>
        services.Configure<HealthCheckServiceOptions>(options =>
        {
            // The names of checks ignore case, and those of elections do not.
            var unique = name;
            while (options.Registrations.Any(other => other.Name.Equals(unique, StringComparison.OrdinalIgnoreCase)))
            {
                unique += "_";
            }

            options.Registrations.Add(new(unique, find, failureStatus: null, [Tag]));
        });

    /// <summary>Returns the health of a loop, given its current failure and what it tries to do.</summary>
    public static HealthCheckResult Of(QuorateException? failure, string task) => failure is null
        ? HealthCheckResult.Healthy()
        : new(
            IsDenial(failure) ? HealthStatus.Unhealthy : HealthStatus.Degraded, $"Failed to {task}: {failure.Message}",
            failure);

    /// <summary>Whether a failure deserves a warning: it is the first, or the first denial after an outage.</summary>
    public static bool IsNews(QuorateException failure, QuorateException? previous) =>
        previous is null || (IsDenial(failure) && !IsDenial(previous));

    private static bool IsDenial(QuorateException failure) => !Outage.IsTransient(failure) && failure.Reason
        is QuorateErrorReason.PermissionDenied or QuorateErrorReason.Unauthenticated
        or QuorateErrorReason.LimitExceeded;
}
