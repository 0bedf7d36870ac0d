using System.Text;
using Grpc.Core;
using Quorate.Mvcc;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Grpc;

/// <summary>
/// Converts failures to etcd's gRPC errors. etcd clients match the code and the exact message, so our own explanation
/// goes in the <c>quorate-message-bin</c> trailer.
/// </summary>
internal static class GrpcErrors
{
    /// <summary>
    /// The most UTF-8 bytes of an error message. Many clients fail a call whose trailers exceed 8 KiB, and then never
    /// see its status.
    /// </summary>
    public const int MessageBytesMax = 1024;

    private const string Prefix = "etcdserver: ";
    private const string NoUser = Prefix + "user name is empty", OldRevision = Prefix + "revision of auth store is old";
    private const string WrongPassword = Prefix + "authentication failed, invalid user ID or password";
    private const string TimedOut = Prefix + "request timed out";
    private const string Ellipsis = "...";

    /// <summary>Converts a service layer failure to an exception.</summary>
    public static RpcException Of(Failure rejection)
    {
        var (code, text) = rejection.Code switch
        {
            _ when AdminErrors.Of(rejection.Reason) is { } admin => (admin.Code, Prefix + admin.Text),
            _ when rejection.Reason == UserFailures.Uncoded => (StatusCode.Unknown, rejection.Message),
            FailureCode.InvalidArgument => (StatusCode.InvalidArgument, rejection.Message),
            FailureCode.KeyNotFound => (StatusCode.InvalidArgument, ErrorTexts.Of(ApplyError.KeyNotFound)),
            FailureCode.TooLarge => (StatusCode.InvalidArgument, Prefix + "request is too large"),
            FailureCode.Unauthenticated => AuthErrorOf(rejection),
            FailureCode.Forbidden => (StatusCode.PermissionDenied, Prefix + "permission denied"),
            FailureCode.LeaseNotFound => (StatusCode.NotFound, ErrorTexts.Of(ApplyError.LeaseNotFound)),
            FailureCode.LeaseExists => (StatusCode.FailedPrecondition, ErrorTexts.Of(ApplyError.LeaseExists)),
            FailureCode.LeaseTooLong => (StatusCode.OutOfRange, Prefix + "too large lease TTL"),
            FailureCode.Compacted => (StatusCode.OutOfRange, ErrorTexts.Of(ApplyError.Compacted)),
            FailureCode.FutureRevision => (StatusCode.OutOfRange, ErrorTexts.Of(ApplyError.FutureRevision)),
            FailureCode.QuotaExceeded or FailureCode.NoSpace => (StatusCode.ResourceExhausted, ErrorTexts.NoSpace),
            FailureCode.LimitExceeded => (StatusCode.ResourceExhausted, rejection.Message),
            FailureCode.MemoryExhausted => (StatusCode.ResourceExhausted, MemoryTextOf(rejection)),
            FailureCode.Corrupt => (StatusCode.DataLoss, ErrorTexts.Of(ApplyError.Corrupt)),
            FailureCode.Unreadable => (StatusCode.Unavailable, "quorate: this member cannot read a stored value"),

            // etcd has no equivalent of these errors; transactions.proto and history.proto define them.
            FailureCode.Reserved => (StatusCode.Unavailable, ErrorTexts.Of(ApplyError.Reserved)),
            FailureCode.Behind => (StatusCode.Unavailable, "quorate: member behind"),
            FailureCode.BasisLost => (StatusCode.Aborted, "quorate: basis lost"),
            _ when rejection.Reason == HistoryFailures.KeysChanged => (StatusCode.Aborted, rejection.Message),
            _ when rejection.Reason == HistoryFailures.KeyExists => (StatusCode.AlreadyExists, rejection.Message),
            _ when rejection.Reason == HistoryFailures.NoSource => (StatusCode.NotFound, rejection.Message),
            _ when rejection.Result is { } result => (StatusCode.FailedPrecondition, ErrorTexts.Of(result.Error)),

            // etcd does not map these errors to a status code, so they are UNKNOWN.
            FailureCode.NotHeld => (StatusCode.Unknown, rejection.Message),
            FailureCode.TooManyRequests when rejection.Reason == Backlog.Reason =>
                (StatusCode.Unknown, Prefix + "too many requests"),

            FailureCode.TooManyRequests => (StatusCode.ResourceExhausted, Prefix + "too many requests"),
            FailureCode.NoLeader or FailureCode.Unconfigured => (StatusCode.Unavailable, Prefix + "no leader"),
            FailureCode.NotLeader => (StatusCode.Unavailable, Prefix + "leader changed"),
            FailureCode.ShuttingDown => (StatusCode.Unavailable, Prefix + "server stopped"),
            FailureCode.Timeout => (StatusCode.Unavailable, TimedOut + CauseOf(rejection)),
            FailureCode.Internal => (StatusCode.Internal, rejection.Message),
            _ => (StatusCode.FailedPrecondition, rejection.Message),
        };
        var trailers = text == rejection.Message ? Metadata.Empty : [new("quorate-message-bin", Utf8(rejection))];
        var status = new Status(code, Shorten(text));
        return rejection.Code == FailureCode.NoSpace
            ? new DiskFullException(status, trailers)
            : new RpcException(status, trailers);
    }

    /// <summary>Truncates a message to <see cref="MessageBytesMax"/> at a character boundary.</summary>
    public static string Shorten(string message)
    {
        if (Encoding.UTF8.GetByteCount(message) <= MessageBytesMax)
        {
            return message;
        }

        Span<byte> kept = stackalloc byte[MessageBytesMax - Ellipsis.Length];
        System.Text.Unicode.Utf8.FromUtf16(message, kept, out _, out var length);
        return Encoding.UTF8.GetString(kept[..length]) + Ellipsis;
    }

    /// <summary>Formats a failure as etcd does in the cancel reason of a watch.</summary>
    public static string ToCancelReason(Failure failure)
    {
        var status = Of(failure).Status;
        return $"rpc error: code = {status.StatusCode} desc = {status.Detail}";
    }

    /// <summary>Classifies the status with which a call ended.</summary>
    public static CallResult ResultOf(Status status) => (status.StatusCode, status.Detail) switch
    {
        (StatusCode.OK, _) => CallResult.Ok,
        (StatusCode.PermissionDenied or StatusCode.Unauthenticated, _) => CallResult.Denied,
        (_, NoUser or OldRevision or WrongPassword) => CallResult.Denied,
        _ when status.Detail == UserFailures.NoPassword.Message => CallResult.Denied,
        (StatusCode.Cancelled, _) => CallResult.Abandoned,
        (StatusCode.ResourceExhausted, _) => CallResult.Overloaded,
        (StatusCode.DeadlineExceeded or StatusCode.Internal, _) or (StatusCode.Unknown, "") => CallResult.Unknown,
        _ => status.Detail.StartsWith(TimedOut, StringComparison.Ordinal) ? CallResult.Unknown : CallResult.Failed,
    };

    private static (StatusCode Code, string Text) AuthErrorOf(Failure failure) =>
        failure.Reason == AuthFailures.Anonymous.Reason ? (StatusCode.InvalidArgument, NoUser)
        : failure.Reason == AuthFailures.OldRevision.Reason ? (StatusCode.InvalidArgument, OldRevision)
        : failure.Reason == AuthFailures.WrongPassword.Reason ? (StatusCode.InvalidArgument, WrongPassword)
        : (StatusCode.Unauthenticated, Prefix + "invalid auth token");

    private static string MemoryTextOf(Failure rejection) => rejection switch
    {
        { Reason: ConnectionLimit.Reason } => "quorate: too many connections",
        { IsPartlyDone: true } => "quorate: write applied, but its response exceeds the memory budget",
        _ => "quorate: memory budget exceeded",
    };

    private static string CauseOf(Failure rejection) => rejection.Cause switch
    {
        TimeoutCause.LeaderFailed => ", possibly due to previous leader failure",
        TimeoutCause.ConnectionLost => ", possibly due to connection lost",
        TimeoutCause.NotApplied => ", waiting for the applied index took too long",
        _ => "",
    };

    // Sent as a binary trailer, because the message may contain user-supplied names and text trailers must be ASCII.
    private static byte[] Utf8(Failure rejection) => Encoding.UTF8.GetBytes(Shorten(rejection.Message));
}
