using System.Text.Json;
using Quorate.Cli.Ctl.Printing;
using Quorate.Client;
using static Quorate.Cli.Ctl.Printing.GoUnits;

namespace Quorate.Cli.Ctl.Maintenance;

/// <summary>What <c>endpoint</c> prints, with the columns and fields of etcdctl 3.7.</summary>
internal static class EndpointListings
{
    public static Listing<EndpointHealth> Health { get; } = new(
        [new("endpoint"), new("health"), new("took", 1) { IsNumber = true }, new("error")],
        static health => [health.Endpoint, Truth(health.IsHealthy), Time(health.Took), health.Error],
        static (fields, health) =>
        {
            fields.PrintText("Endpoint", health.Endpoint);
            fields.Print("Health", Truth(health.IsHealthy));
            fields.Print("Took", Time(health.Took));
            fields.Print("Error", health.Error);
        },
        static (json, health) =>
        {
            json.WriteString("endpoint", health.Endpoint);
            json.WriteBoolean("health", health.IsHealthy);
            json.WriteString("took", Time(health.Took));
            EtcdJson.WriteIfSet(json, "error", health.Error);
        });

    public static Listing<HashAnswer> Hash { get; } = new(
        [new("endpoint"), new("hash") { IsNumber = true }, new("hash-revision") { IsNumber = true }],
        static hash => [hash.Header.Endpoint, $"{hash.Hash}", $"{hash.HashRevision}"],
        static (fields, hash) =>
        {
            fields.PrintHeader(hash.Header);
            fields.PrintText("Endpoint", hash.Header.Endpoint);
            fields.Print("Hash", hash.Hash);
            fields.Print("HashRevision", hash.HashRevision);
        },
        static (json, hash) =>
        {
            BeginResponse(json, "HashKV", hash.Header);
            json.WriteNumber("hash", hash.Hash);
            EtcdJson.WriteIfSet(json, "compact_revision", hash.CompactRevision);
            EtcdJson.WriteIfSet(json, "hash_revision", hash.HashRevision);
            json.WriteEndObject();
        });

    public static Listing<StatusAnswer> Status { get; } = new(
        [
            new("endpoint"), new("id"), new("version", 5), new("storage-version", 10), new("db-size", 2),
            new("in-use", 9), new("percentage-not-in-use", 13), new("quota", 8), new("is-leader"), new("is-learner", 6),
            new("raft-term", 4), new("raft-index", 3), new("raft-applied-index", 7), new("errors"),
            new("downgrade-target-version", 11), new("downgrade-enabled", 12),
        ],
        CellsOf, PrintFields, WriteJson);

    private static string[] CellsOf(StatusAnswer status) =>
    [
        status.Header.Endpoint, $"{status.Header.MemberId:x}", status.Version, status.StorageVersion,
        Size(status.DbSizeBytes), Size(status.DbSizeInUseBytes),
        $"{100 - (status.DbSizeInUseBytes * 100 / Math.Max(status.DbSizeBytes, 1))}%", Size(status.DbSizeQuotaBytes),
        Truth(status.Leader == status.Header.MemberId), Truth(status.IsLearner), $"{status.Header.Term}",
        $"{status.RaftIndex}", $"{status.RaftAppliedIndex}", string.Join(", ", status.Errors),
        status.DowngradeTarget ?? "", Truth(status.DowngradeTarget is not null),
    ];

    private static void PrintFields(FieldPrinter fields, StatusAnswer status)
    {
        fields.PrintHeader(status.Header);
        fields.PrintText("Version", status.Version);
        fields.PrintText("StorageVersion", status.StorageVersion);
        fields.Print("DBSize", status.DbSizeBytes);
        fields.Print("DBSizeInUse", status.DbSizeInUseBytes);
        fields.Print("DBSizeQuota", status.DbSizeQuotaBytes);
        fields.Print("Leader", status.Leader);
        fields.Print("IsLearner", Truth(status.IsLearner));
        fields.Print("RaftIndex", status.RaftIndex);
        fields.Print("RaftTerm", status.Header.Term);
        fields.Print("RaftAppliedIndex", status.RaftAppliedIndex);
        fields.Print("Errors", $"[{string.Join(' ', status.Errors)}]");
        fields.PrintText("Endpoint", status.Header.Endpoint);
        fields.PrintText("DowngradeTargetVersion", status.DowngradeTarget ?? "");
        fields.Print("DowngradeEnabled", Truth(status.DowngradeTarget is not null));
    }

    private static void WriteJson(Utf8JsonWriter json, StatusAnswer status)
    {
        BeginResponse(json, "Status", status.Header);
        json.WriteString("version", status.Version);
        json.WriteNumber("dbSize", status.DbSizeBytes);
        EtcdJson.WriteIfSet(json, "leader", status.Leader);
        EtcdJson.WriteIfSet(json, "raftIndex", status.RaftIndex);
        EtcdJson.WriteIfSet(json, "raftTerm", status.Header.Term);
        EtcdJson.WriteIfSet(json, "raftAppliedIndex", status.RaftAppliedIndex);
        EtcdJson.WriteTexts(json, "errors", status.Errors);
        json.WriteNumber("dbSizeInUse", status.DbSizeInUseBytes);
        EtcdJson.WriteIfSet(json, "isLearner", status.IsLearner);
        EtcdJson.WriteIfSet(json, "storageVersion", status.StorageVersion);
        EtcdJson.WriteIfSet(json, "dbSizeQuota", status.DbSizeQuotaBytes);
        json.WriteStartObject("downgradeInfo");
        EtcdJson.WriteIfSet(json, "enabled", status.DowngradeTarget is not null);
        EtcdJson.WriteIfSet(json, "targetVersion", status.DowngradeTarget);
        json.WriteEndObject();
        json.WriteEndObject();
    }

    private static void BeginResponse(Utf8JsonWriter json, string name, AnswerHeader header)
    {
        json.WriteString("Endpoint", header.Endpoint);
        json.WriteStartObject(name);
        EtcdJson.WriteHeader(json, header);
    }
}
