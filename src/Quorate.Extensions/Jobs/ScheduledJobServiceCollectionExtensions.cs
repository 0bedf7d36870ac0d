using System.Diagnostics.CodeAnalysis;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Quorate.Extensions;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers jobs that run on one instance of an application, on a schedule.</summary>
public static class ScheduledJobServiceCollectionExtensions
{
    /// <summary>Adds a job that runs on one instance at each occurrence of a cron expression.</summary>
    /// <remarks>
    /// An occurrence starts at most once, even if the instances' clocks differ. Runs do not overlap while the leader's
    /// lease holds. After an outage, the job runs once for what it has missed. The container's
    /// <see cref="TimeProvider"/> is used if there is one. The host starts without waiting for the cluster.
    /// </remarks>
    /// <typeparam name="T">The job. It is added as a scoped service, unless it is registered already.</typeparam>
    /// <param name="services">The service collection.</param>
    /// <param name="name">The name of the job. Its keys are under <c>scheduled-jobs/name/</c>.</param>
    /// <param name="cron">
    /// A cron expression such as <c>30 2 * * *</c>, with an optional first field for seconds, or a macro such as
    /// <c>@hourly</c>. It is in UTC unless <see cref="ScheduledJobOptions.TimeZone"/> is set.
    /// </param>
    /// <param name="configure">Configures the job.</param>
    /// <exception cref="ArgumentException">The expression is invalid, or the name is invalid or in use.</exception>
    public static IServiceCollection AddQuorateScheduledJob<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
        this IServiceCollection services, string name, string cron, Action<ScheduledJobOptions>? configure = null)
        where T : class, IScheduledJob
    {
        ArgumentNullException.ThrowIfNull(services);
        ValidateName(services, name);
        var schedule = ParseSchedule(name, cron);
        services.TryAddScoped<T>();
        services.AddOptions<ScheduledJobOptions>(name)
            .Configure(options => configure?.Invoke(options))
            .Validate(static options => options.TimeZone is not null, $"TimeZone of the job '{name}' must not be null.")
            .Validate(
                static options => options.MaxDelay is null or { TotalSeconds: >= 1 },
                $"MaxDelay of the job '{name}' must be at least 1 second.")
            .ValidateOnStart();
        services.AddKeyedSingleton(name, (provider, _) => CreateJob<T>(provider, name, schedule));
        services.AddKeyedSingleton(name, (provider, _) => new JobHealthCheck(GetJob(provider, name)));
        LoopHealth.Add(
            services, $"quorate_job_{name}", provider => provider.GetRequiredKeyedService<JobHealthCheck>(name));

        // The election's options are read at startup, so the job is created then.
        var election = JobStore.ElectionOf(name);
        services.AddOptions<LeaderElectionOptions>(election).Configure<IServiceProvider>((options, provider) =>
        {
            var own = GetJob(provider, name).Options;
            options.LeaseDuration = own.LeaseDuration;
            options.Identity = own.Identity;
            options.ClientKey = own.ClientKey;
        });
        return services.AddLeaderElectedHostedService(
            election, term => new JobScheduler(GetJob(term, name), term.GetRequiredService<LeaderContext>()));
    }

    private static void ValidateName(IServiceCollection services, string name)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);

        // The keys of the job "a/leader" would block the election of the job "a".
        if (name.Split('/').Skip(1).Contains(JobStore.ElectionSegment))
        {
            throw new ArgumentException(
                $"The job name '{name}' has the reserved segment '{JobStore.ElectionSegment}'.", nameof(name));
        }

        if (services.Any(service => service.ServiceType == typeof(ScheduledJob) && name.Equals(service.ServiceKey)))
        {
            throw new ArgumentException($"A job named '{name}' is already registered.", nameof(name));
        }
    }

    private static JobSchedule ParseSchedule(string name, string cron)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(cron);
        try
        {
            return JobSchedule.Parse(cron);
        }
        catch (FormatException error)
        {
            throw new ArgumentException(
                $"The cron expression '{cron}' of the job '{name}' is invalid. {error.Message} Use five fields, as in "
                + "'30 2 * * *' for 02:30 every day, or six with the seconds first.",
                nameof(cron), error);
        }
    }

    private static ScheduledJob GetJob(IServiceProvider services, string name) =>
        services.GetRequiredKeyedService<ScheduledJob>(name);

    private static ScheduledJob CreateJob<T>(IServiceProvider services, string name, JobSchedule schedule)
        where T : class, IScheduledJob
    {
        var options = services.GetRequiredService<IOptionsMonitor<ScheduledJobOptions>>().Get(name);
        var loggers = services.GetService<ILoggerFactory>() ?? NullLoggerFactory.Instance;
        var store = new JobStore(services.GetQuorateClient(options.ClientKey).Kv, name);
        var time = services.GetService<TimeProvider>() ?? TimeProvider.System;
        return new ScheduledJob(name, schedule with { Zone = options.TimeZone }, options, store, time)
        {
            RunAsync = RunInScopeAsync,
            Logger = new SafeLogger(loggers.CreateLogger("Quorate.ScheduledJobs")),
            Metrics = new JobMetrics(name, services.GetService<IMeterFactory>()),
        };

        async Task RunInScopeAsync(ScheduledJobContext context, CancellationToken cancellationToken)
        {
            var scope = services.CreateAsyncScope();
            await using (scope.ConfigureAwait(false))
            {
                scope.ServiceProvider.GetRequiredService<TermScope>().Context = context.Leader;
                await scope.ServiceProvider.GetRequiredService<T>().RunAsync(context, cancellationToken)
                    .ConfigureAwait(false);
            }
        }
    }
}
