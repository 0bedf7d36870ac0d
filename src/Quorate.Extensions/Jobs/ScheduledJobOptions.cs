namespace Quorate.Extensions;

/// <summary>Options for a scheduled job. They are named options, and their name is that of the job.</summary>
public sealed class ScheduledJobOptions
{
    private readonly LeaderElectionOptions _election = new();

    /// <summary>Gets or sets the time zone of the cron expression.</summary>
    /// <value>The default is UTC.</value>
    public TimeZoneInfo TimeZone { get; set; } = TimeZoneInfo.Utc;

    /// <summary>
    /// Gets or sets how late a run may start. Set it to skip an occurrence that was missed, as in an outage. The
    /// minimum is one second.
    /// </summary>
    /// <value>The default is null: after any number of missed occurrences, the job runs once for the latest.</value>
    public TimeSpan? MaxDelay { get; set; }

    /// <summary>
    /// Gets or sets a value indicating whether a run that a crash, a shutdown or a lost leadership has interrupted
    /// starts again, for at most three attempts in all. Set it only if the job is safe to repeat.
    /// </summary>
    public bool RerunInterrupted { get; set; }

    /// <inheritdoc cref="LeaderElectionOptions.LeaseDuration"/>
    public TimeSpan LeaseDuration { get => _election.LeaseDuration; set => _election.LeaseDuration = value; }

    /// <summary>Gets or sets the name of this instance in the job's keys.</summary>
    /// <value>The default is the machine name and the process ID.</value>
    public string Identity { get => _election.Identity; set => _election.Identity = value; }

    /// <inheritdoc cref="LeaderElectionOptions.ClientKey"/>
    public object? ClientKey { get; set; }
}
