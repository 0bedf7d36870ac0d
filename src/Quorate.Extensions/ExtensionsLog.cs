using Microsoft.Extensions.Logging;

namespace Quorate.Extensions;

/// <summary>The log messages of Quorate.Extensions. Event id 107 belongs to the client.</summary>
internal static partial class ExtensionsLog
{
    [LoggerMessage(101, LogLevel.Information, "Became the leader of '{Election}' with fencing token {FencingToken}.")]
    public static partial void Elected(this ILogger logger, string election, long fencingToken);

    [LoggerMessage(102, LogLevel.Warning,
        "Lost the leadership of '{Election}': its lease was not renewed in time, or its key was deleted. Stopping "
        + "its services.")]
    public static partial void LeadershipLost(this ILogger logger, string election);

    [LoggerMessage(103, LogLevel.Information, "The services of '{Election}' have stopped; resigning.")]
    public static partial void Resigning(this ILogger logger, string election);

    [LoggerMessage(EventId = 104, Message = "Failed to campaign in '{Election}': {Cause}. Retrying.")]
    public static partial void CampaignFailed(this ILogger logger, LogLevel level, string election, string cause);

    [LoggerMessage(105, LogLevel.Error,
        "{Service} failed while leading '{Election}'. This instance will resign and campaign again.")]
    public static partial void ServiceFailed(this ILogger logger, Exception error, string service, string election);

    [LoggerMessage(106, LogLevel.Warning,
        "The services of '{Election}' did not stop within the shutdown timeout. Not resigning; another instance "
        + "takes over when the lease expires.")]
    public static partial void ServicesDidNotStop(this ILogger logger, string election);

    [LoggerMessage(108, LogLevel.Error, "The election '{Election}' failed unexpectedly. Retrying.")]
    public static partial void ElectionFailed(this ILogger logger, Exception error, string election);

    [LoggerMessage(120, LogLevel.Warning, "Failed to extend the sliding expiration of a cache entry: {Cause}")]
    public static partial void SlidingFailed(this ILogger logger, string cause);

    [LoggerMessage(130, LogLevel.Warning, "The configuration under '{Prefix}' may be stale: {Cause}")]
    public static partial void ConfigurationFailed(this ILogger logger, string prefix, string cause);

    [LoggerMessage(131, LogLevel.Information, "The configuration under '{Prefix}' is up to date again.")]
    public static partial void ConfigurationRecovered(this ILogger logger, string prefix);

    [LoggerMessage(132, LogLevel.Warning, "OnLoadException failed for the configuration under '{Prefix}'.")]
    public static partial void LoadCallbackFailed(this ILogger logger, Exception error, string prefix);

    [LoggerMessage(EventId = 133, Message =
        "No settings were found under '{Prefix}'. To read a JSON document, name its key without a trailing slash, set "
        + "Parser to ConfigurationValueParsers.Json, and check that the key is readable and holds only JSON.")]
    public static partial void NoSettingsFound(this ILogger logger, LogLevel level, string prefix);

    [LoggerMessage(134, LogLevel.Warning,
        "No settings were found under '{Prefix}', so the last-known-good file {Path} keeps the previous ones. Restore "
        + "the keys, or delete the file if they were removed on purpose.")]
    public static partial void SavedSettingsKept(this ILogger logger, string prefix, string path);

    [LoggerMessage(135, LogLevel.Warning,
        "Only the keys under '{Prefix}' are used. If the key beside them is not a settings document, end the prefix "
        + "with a slash. {Cause}")]
    public static partial void DocumentSkipped(this ILogger logger, string prefix, string cause);

    [LoggerMessage(136, LogLevel.Warning,
        "The key '{UsedKey}' hides '{HiddenKey}' where both define the same setting. Remove it from one of them.")]
    public static partial void KeysCollide(this ILogger logger, string usedKey, string hiddenKey);

    [LoggerMessage(140, LogLevel.Information, "The job '{Job}' is next due at {Occurrence:u}.")]
    public static partial void JobScheduled(this ILogger logger, string job, DateTimeOffset occurrence);

    [LoggerMessage(141, LogLevel.Information, "Starting the job '{Job}' for {Occurrence:u}, attempt {Attempt}.")]
    public static partial void JobStarting(this ILogger logger, string job, DateTimeOffset occurrence, int attempt);

    [LoggerMessage(142, LogLevel.Information, "The job '{Job}' for {Occurrence:u} succeeded in {Seconds:0.###} s.")]
    public static partial void JobSucceeded(this ILogger logger, string job, DateTimeOffset occurrence, double seconds);

    [LoggerMessage(143, LogLevel.Error, "The job '{Job}' for {Occurrence:u} failed, and is not retried.")]
    public static partial void JobFailed(this ILogger logger, Exception error, string job, DateTimeOffset occurrence);

    [LoggerMessage(144, LogLevel.Warning,
        "The job '{Job}' for {Occurrence:u} was interrupted: {Instance} stopped or lost the leadership.")]
    public static partial void JobInterrupted(
        this ILogger logger, string job, DateTimeOffset occurrence, string instance);

    [LoggerMessage(145, LogLevel.Warning,
        "The job '{Job}' missed its occurrences from {First:u}. It runs once, for {Occurrence:u}.")]
    public static partial void JobMissed(
        this ILogger logger, string job, DateTimeOffset first, DateTimeOffset occurrence);

    [LoggerMessage(146, LogLevel.Warning,
        "Skipped the job '{Job}' for {Occurrence:u}, because it could not start within its MaxDelay.")]
    public static partial void JobSkipped(this ILogger logger, string job, DateTimeOffset occurrence);

    [LoggerMessage(147, LogLevel.Warning, "The job '{Job}' is waiting. {Cause}")]
    public static partial void JobBlocked(this ILogger logger, string job, string cause);

    [LoggerMessage(148, LogLevel.Warning,
        "Failed to record the outcome of the job '{Job}' for {Occurrence:u}, so it counts as interrupted: {Cause}")]
    public static partial void JobOutcomeLost(this ILogger logger, string job, DateTimeOffset occurrence, string cause);
}
