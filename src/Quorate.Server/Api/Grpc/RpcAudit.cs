using Grpc.Core;
using Quorate.Node;
using Quorate.Server.Api.Grpc.Marshalling;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Grpc;

/// <summary>Describes gRPC calls for the audit log. <see cref="CallScope"/> decides which are recorded.</summary>
internal static class RpcAudit
{
    public static AuditEvent Describe(Credentials credentials, string method, object? request, Status status) =>
        new(credentials, User: null, method, IsDenied: false)
        {
            Target = TargetOf(request),
            Error = status.Detail.Length > 0 ? status.Detail : $"{status.StatusCode}",
        };

    /// <summary>Returns a callback that audits a rejected watcher of a stream. Any thread may call it.</summary>
    public static Action<object, Status> ForWatchers(ServiceLayer services, ServerCallContext context)
    {
        var (caller, method) = (GrpcCallers.CallerOf(context), context.Method);
        return (watch, status) => CallScope.Begin(services, OperationTable.Watch).Audit(
            services.Audit, caller, GrpcErrors.ResultOf(status), watch,
            request => Describe(caller.Credentials, method, request, status));
    }

    /// <summary>Stores in a stream's error the request that caused it, for the audit log.</summary>
    public static void SetRequest(RpcException error, object request) => error.Data[nameof(RpcAudit)] = request;

    /// <summary>The request from <see cref="SetRequest"/>, if any.</summary>
    public static object? RequestOf(RpcException? error) => error?.Data[nameof(RpcAudit)];

    private static string? TargetOf(object? request) => request switch
    {
        null => null,
        RequestBytes bytes => TargetOf(bytes.Message),
        WatchQuery watch => AuditKeys.Of(watch.Key, watch.RangeEnd),
        _ => RpcTable.Targets[request.GetType()](request),
    };
}
