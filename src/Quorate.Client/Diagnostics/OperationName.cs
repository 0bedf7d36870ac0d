using Quorate.Client.Admin;

namespace Quorate.Client;

/// <summary>Names a call in telemetry and logs: <c>Put</c> if its response is a <c>PutResponse</c>.</summary>
internal static class OperationName<TRequest, TResponse>
{
    public static readonly string Value =
        typeof(TRequest) == typeof(AdminRequest) ? "Admin"
        : typeof(TRequest) == typeof(RangeScan) ? "RangeStream"
        : typeof(TRequest) == typeof(SnapshotDownload) ? "Snapshot"
        : typeof(TResponse).Name.Replace("Response", "", StringComparison.Ordinal);
}
