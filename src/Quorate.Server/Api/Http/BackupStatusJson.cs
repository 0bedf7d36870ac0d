using System.Text.Json;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary>Scheduled backups in <c>GET /status</c>.</summary>
internal static class BackupStatusJson
{
    public static void Write(Utf8JsonWriter json, BackupScheduler? backups)
    {
        if (backups is null)
        {
            json.WriteNull("backup"u8);
            return;
        }

        json.WriteStartObject("backup"u8);
        json.WriteString("destination"u8, backups.Destination.PathOf(""));
        json.WriteBoolean("standby"u8, backups.IsStandby);
        if (backups.Latest is { } latest)
        {
            json.WriteStartObject("latest"u8);
            json.WriteString("path"u8, backups.Destination.PathOf(latest.Name.ToString()));
            json.WriteString("takenAt"u8, $"{latest.Name.TakenAt.UtcDateTime:s}Z");
            json.WriteNumber("ageSeconds"u8, (long)backups.AgeOf(latest).TotalSeconds);
            json.WriteNumber("revision"u8, latest.Name.Revision);
            json.WriteNumber("bytes"u8, latest.Bytes);
            json.WriteEndObject();
        }
        else
        {
            json.WriteNull("latest"u8);
        }

        json.WriteNumber("failures"u8, backups.Failures);
        json.WriteString("error"u8, backups.Error);
        json.WriteBoolean("overdue"u8, backups.IsOverdue);
        json.WriteEndObject();
    }

    /// <summary>Adds an element to the array of warnings if backups need attention.</summary>
    public static void WriteWarning(Utf8JsonWriter json, BackupScheduler? backups)
    {
        var problem = backups switch
        {
            { Error: { } error } => $"failing: {error}",
            { IsOverdue: true, IsStandby: true } =>
                "overdue: only the leader uploads them, so check its log and that it has the same --backup-dir",
            { IsOverdue: true } => "overdue: check whether the destination is slow or unresponsive",
            _ => null,
        };
        if (problem is not null)
        {
            json.WriteStringValue($"Scheduled backups are {problem}. " + (backups!.Latest is { } latest
                ? $"The last good backup is from {latest.Name.TakenAt.UtcDateTime:s}Z."
                : "No good backup is known."));
        }
    }
}
