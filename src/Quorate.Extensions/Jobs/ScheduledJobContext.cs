namespace Quorate.Extensions;

/// <summary>Describes one run of an <see cref="IScheduledJob"/>.</summary>
/// <param name="name">The name of the job.</param>
/// <param name="occurrence">The time for which the run was scheduled.</param>
/// <param name="attempt">The number of the attempt, from 1.</param>
/// <param name="leader">The leadership under which the job runs.</param>
public sealed class ScheduledJobContext(string name, DateTimeOffset occurrence, int attempt, LeaderContext leader)
{
    /// <summary>Gets the name of the job.</summary>
    public string Name { get; } = name;

    /// <summary>
    /// Gets the time for which the run was scheduled, with the offset of the job's time zone. The run may start later.
    /// </summary>
    public DateTimeOffset Occurrence { get; } = occurrence;

    /// <summary>Gets 1, or a higher number if an interrupted run of this occurrence is run again.</summary>
    public int Attempt { get; } = attempt;

    /// <summary>Gets the leadership under which the job runs, with its fencing token.</summary>
    public LeaderContext Leader { get; } = leader;
}
