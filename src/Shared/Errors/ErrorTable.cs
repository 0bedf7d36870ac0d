using static Shared.Effect;
using static Shared.RetryRule;
using F = Shared.FailureCode;
using G = Grpc.Core.StatusCode;
using R = Quorate.Client.QuorateErrorReason;

namespace Shared;

/// <summary>Every error, for all APIs, the client, the command line and docs/reference/errors.md.</summary>
/// <remarks>
/// The first row of a code, or of a kind of failure, also stands for its reasons that have no row. The gRPC status is
/// UNKNOWN where etcd assigns none.
/// </remarks>
internal static class ErrorTable
{
    public const string TimedOut = Etcd + "request timed out";

    private const string Etcd = "etcdserver: ", SpaceExceeded = Etcd + "mvcc: database space exceeded";
    private const string NotEnoughStarted = Etcd + "re-configuration failed due to not enough started members";

    public static DeclaredError[] Rows { get; } =
    [
        .. Http(400, "invalid_argument",
            new(F.InvalidArgument, null, NotDone, No, R.InvalidArgument, G.InvalidArgument),
            new(F.InvalidArgument, "invalid", NotDone, No, R.InvalidArgument, G.InvalidArgument,
                Etcd + "given member URLs are invalid"),
            new(F.InvalidArgument, "not_a_version", NotDone, No, R.InvalidArgument, G.InvalidArgument,
                Etcd + "wrong downgrade target version format"),
            new(F.InvalidArgument, "wrong_downgrade_target", NotDone, No, R.InvalidArgument, G.InvalidArgument,
                Etcd + "invalid downgrade target version"),
            new(F.InvalidArgument, "uncoded", NotDone, No, R.InvalidArgument, G.Unknown),
            new(F.InvalidArgument, "no_password", NotDone, No, R.Unauthenticated, G.Unknown,
                "auth: authentication failed, password was given for no password user", CliCode: "unauthenticated"),
            new(F.LeaseTooLong, "lease_too_long", NotDone, No, R.InvalidArgument, G.OutOfRange,
                Etcd + "too large lease TTL")),
        .. Http(401, "unauthenticated",
            new(F.Unauthenticated, "invalid_token", NotDone, No, R.Unauthenticated, G.Unauthenticated,
                Etcd + "invalid auth token"),
            new(F.Unauthenticated, "no_credentials", NotDone, No, R.Unauthenticated, G.InvalidArgument,
                Etcd + "user name is empty"),
            new(F.Unauthenticated, "old_auth_revision", NotDone, No, R.Unauthenticated, G.InvalidArgument,
                Etcd + "revision of auth store is old"),
            new(F.Unauthenticated, "authentication_failed", NotDone, No, R.Unauthenticated, G.InvalidArgument,
                Etcd + "authentication failed, invalid user ID or password")),
        .. Http(403, "forbidden",
            new DeclaredError(F.Forbidden, null, NotDone, No, R.PermissionDenied, G.PermissionDenied,
                Etcd + "permission denied")),
        .. Http(404, "not_found",
            new(F.NotFound, null, Asks, No, R.Refused, G.FailedPrecondition),
            new(F.NotFound, "no_such_member", Asks, No, R.Refused, G.NotFound, Etcd + "member not found"),
            new(F.NotFound, "no_source", Asks, No, R.KeyNotFound, G.NotFound)),
        .. Http(405, "method_not_allowed", new DeclaredError(F.WrongMethod, null, NotDone, No, R.Refused, Grpc: null)),
        .. Http(406, "not_acceptable", new DeclaredError(F.NotAcceptable, null, Asks, No, R.Refused, Grpc: null)),
        .. Http(409, "conflict",
            new(F.Conflict, null, NotDone, No, R.Refused, G.FailedPrecondition),
            new(F.Conflict, "conflict", NotDone, No, R.Refused, G.FailedPrecondition, "quorate: conflict"),
            new(F.Conflict, "keys_changed", NotDone, No, R.Conflict, G.Aborted),
            new(F.Conflict, "key_exists", NotDone, No, R.KeyExists, G.AlreadyExists),
            new(F.Conflict, "url_taken", NotDone, No, R.Refused, G.FailedPrecondition,
                Etcd + "Peer URLs already exists"),
            new(F.Conflict, "busy", NotDone, Later, R.Refused, G.FailedPrecondition),
            new(F.Conflict, "change_under_way", NotDone, Later, R.Refused, G.FailedPrecondition),
            new(F.Conflict, "unreachable", NotDone, Later, R.Refused, G.FailedPrecondition),
            new(F.Conflict, "not_durable", NotDone, Later, R.Refused, G.FailedPrecondition),
            new(F.Conflict, "not_caught_up", NotDone, Later, R.Refused, G.FailedPrecondition,
                Etcd + "can only promote a learner member which is in sync with leader"),
            new(F.Conflict, "under_way", NotDone, Later, R.Internal, G.Unknown,
                Etcd + "request timed out, leader transfer took too long"),
            new(F.Reserved, "reserved", NotDone, Resend, R.TooManyRequests, G.Unavailable, "quorate: range reserved",
                CliCode: "too_many_requests"),
            new(F.BasisLost, "basis_lost", NotDone, No, R.Conflict, G.Aborted, "quorate: basis lost",
                CliCode: "transaction_lost")),
        .. Http(409, "has_data", new DeclaredError(F.HasData, null, NotDone, No, R.Refused, G.FailedPrecondition)),
        .. Http(409, "other_cluster",
            new DeclaredError(F.OtherCluster, null, NotDone, No, R.Refused, G.FailedPrecondition)),
        .. Http(409, "name_taken", new DeclaredError(F.NameTaken, null, NotDone, No, R.Refused, G.FailedPrecondition)),
        .. Http(412, "precondition_failed",
            new(F.PreconditionFailed, null, NotDone, No, R.Refused, G.FailedPrecondition),
            new(F.Compacted, "compacted", NotDone, No, R.Compacted, G.OutOfRange,
                Etcd + "mvcc: required revision has been compacted", CliCode: "compacted", IsRecorded: true),
            new(F.FutureRevision, "future_revision", NotDone, No, R.FutureRevision, G.OutOfRange,
                Etcd + "mvcc: required revision is a future revision", CliCode: "future_revision", IsRecorded: true),
            new(F.KeyNotFound, "key_not_found", NotDone, No, R.KeyNotFound, G.InvalidArgument, Etcd + "key not found",
                CliCode: "not_found", IsRecorded: true),
            new(F.LeaseNotFound, "lease_not_found", NotDone, No, R.LeaseNotFound, G.NotFound,
                Etcd + "requested lease not found", CliCode: "lease_not_found", IsRecorded: true),
            new(F.LeaseExists, "lease_exists", NotDone, No, R.LeaseExists, G.FailedPrecondition,
                Etcd + "lease already exists", CliCode: "conflict"),
            new(F.NotHeld, "not_held", NotDone, No, R.NotHeld, G.Unknown),
            new(F.Behind, "behind", NotDone, Resend, R.Timeout, G.Unavailable, "quorate: member behind",
                CliCode: "timeout"),
            new(F.PreconditionFailed, "base_compacted", NotDone, No, R.Refused, G.FailedPrecondition,
                "quorate: base compacted"),
            new(F.PreconditionFailed, "condition_failed", NotDone, No, R.Refused, G.FailedPrecondition,
                "quorate: condition failed"),
            new(F.PreconditionFailed, "not_a_counter", NotDone, No, R.NotCounter, G.FailedPrecondition,
                "quorate: not a counter"),
            new(F.PreconditionFailed, "request_id_reused", NotDone, No, R.Refused, G.FailedPrecondition,
                "quorate: request id reused"),
            new(F.PreconditionFailed, "request_id_forgotten", NotDone, No, R.Refused, G.FailedPrecondition,
                "quorate: request id forgotten"),
            new(F.PreconditionFailed, "pinned", NotDone, No, R.Refused, G.FailedPrecondition,
                "quorate: revision pinned"),
            new(F.PreconditionFailed, "too_many_claims", NotDone, Later, R.Refused, G.FailedPrecondition,
                "quorate: too many claims"),
            new(F.PreconditionFailed, "auth_not_enabled", NotDone, No, R.AuthNotEnabled, G.FailedPrecondition,
                Etcd + "authentication is not enabled"),
            new(F.PreconditionFailed, "user_not_found", NotDone, No, R.UserNotFound, G.FailedPrecondition,
                Etcd + "user name not found", CliCode: "not_found"),
            new(F.PreconditionFailed, "user_exists", NotDone, No, R.UserExists, G.FailedPrecondition,
                Etcd + "user name already exists", CliCode: "conflict"),
            new(F.PreconditionFailed, "role_not_found", NotDone, No, R.RoleNotFound, G.FailedPrecondition,
                Etcd + "role name not found", CliCode: "not_found"),
            new(F.PreconditionFailed, "role_exists", NotDone, No, R.RoleExists, G.FailedPrecondition,
                Etcd + "role name already exists", CliCode: "conflict"),
            new(F.PreconditionFailed, "learner", NotDone, Resend, R.Refused, G.FailedPrecondition,
                Etcd + "rpc not supported for learner"),
            new(F.PreconditionFailed, "not_a_learner", NotDone, No, R.Refused, G.FailedPrecondition,
                Etcd + "can only promote a learner member"),
            new(F.PreconditionFailed, "too_many_learners", NotDone, No, R.Refused, G.FailedPrecondition,
                Etcd + "too many learner members in cluster"),
            new(F.PreconditionFailed, "would_lose_quorum", NotDone, No, R.Refused, G.Unavailable,
                Etcd + "unhealthy cluster"),
            new(F.PreconditionFailed, "too_few_started", NotDone, No, R.Refused, G.Unknown, NotEnoughStarted),
            new(F.PreconditionFailed, "last_voter", NotDone, No, R.Refused, G.Unknown, NotEnoughStarted),
            new(F.PreconditionFailed, "not_a_voter", NotDone, No, R.Refused, G.FailedPrecondition,
                Etcd + "bad leader transferee"),
            new(F.PreconditionFailed, "no_such_voter", NotDone, No, R.Refused, G.FailedPrecondition,
                Etcd + "bad leader transferee"),
            new(F.PreconditionFailed, "no_cluster_version", NotDone, No, R.Refused, G.FailedPrecondition,
                Etcd + "cluster version not found during downgrade"),
            new(F.PreconditionFailed, "downgrade_enabled", NotDone, No, R.Refused, G.FailedPrecondition,
                Etcd + "cluster has a downgrade job in progress"),
            new(F.PreconditionFailed, "no_downgrade", NotDone, No, R.Refused, G.FailedPrecondition,
                Etcd + "no inflight downgrade job"),
            new(F.PreconditionFailed, "not_capable", NotDone, No, R.Refused, G.FailedPrecondition,
                Etcd + "not capable")),
        .. Http(413, "too_large",
            new DeclaredError(F.TooLarge, null, NotDone, No, R.TooLarge, G.InvalidArgument,
                Etcd + "request is too large")),
        .. Http(421, "misdirected", new DeclaredError(F.Misdirected, null, NotDone, No, R.Unsupported, Grpc: null)),
        .. Http(429, "too_many_requests",
            new(F.TooManyRequests, null, NotDone, Resend, R.TooManyRequests, G.ResourceExhausted,
                Etcd + "too many requests"),
            new(F.TooManyRequests, "apply_backlog", NotDone, Resend, R.TooManyRequests, G.Unknown,
                Etcd + "too many requests"),
            new(F.MemoryExhausted, "memory_budget", NotDone, Resend, R.TooManyRequests, G.ResourceExhausted,
                "quorate: memory budget exceeded"),
            new(F.MemoryExhausted, "memory_budget", Unknown, No, R.TooLarge, G.ResourceExhausted,
                "quorate: write applied, but its response exceeds the memory budget", CliCode: "timeout"),
            new(F.MemoryExhausted, "backup_memory", NotDone, Resend, R.TooManyRequests, G.ResourceExhausted),
            new(F.MemoryExhausted, "max_connections", NotDone, Resend, R.TooManyRequests, G.ResourceExhausted,
                "quorate: too many connections")),
        .. Http(429, "limit_exceeded",
            new(F.LimitExceeded, null, NotDone, No, R.LimitExceeded, G.ResourceExhausted),
            new(F.LimitExceeded, "max_keys", NotDone, No, R.LimitExceeded, G.ResourceExhausted, IsRecorded: true),
            new(F.LimitExceeded, "max_bytes", NotDone, No, R.LimitExceeded, G.ResourceExhausted, IsRecorded: true),
            new(F.LimitExceeded, "max_requests_per_second", NotDone, Resend, R.TooManyRequests, G.ResourceExhausted,
                CliCode: "too_many_requests")),
        .. Http(500, "corrupt",
            new DeclaredError(F.Corrupt, null, NotDone, No, R.DataLoss, G.DataLoss, Etcd + "corrupt cluster")),
        .. Http(500, "internal", new DeclaredError(F.Internal, null, Unknown, No, R.Internal, G.Internal)),
        .. Http(503, "no_leader",
            new DeclaredError(F.NoLeader, null, NotDone, Resend, R.NoLeader, G.Unavailable, Etcd + "no leader")),
        .. Http(503, "unconfigured",
            new DeclaredError(F.Unconfigured, null, NotDone, Resend, R.NoLeader, G.Unavailable, Etcd + "no leader")),
        .. Http(503, "not_leader",
            new(F.NotLeader, null, NotDone, Resend, R.NoLeader, G.Unavailable, Etcd + "leader changed",
                CliCode: "no_leader"),
            new(F.NotLeader, "not_leader", NotDone, Resend, R.Refused, G.FailedPrecondition, Etcd + "not leader")),
        .. Http(503, "no_space",
            new DeclaredError(F.NoSpace, null, NotDone, Later, R.NoSpace, G.ResourceExhausted, SpaceExceeded)),
        .. Http(503, "shutting_down",
            new DeclaredError(F.ShuttingDown, null, NotDone, Resend, R.Unreachable, G.Unavailable,
                Etcd + "server stopped", CliCode: "unreachable")),
        .. Http(503, "unreadable",
            new DeclaredError(F.Unreadable, null, NotDone, Resend, R.Timeout, G.Unavailable,
                "quorate: this member cannot read a stored value")),
        .. Http(504, "timeout",
            new DeclaredError(F.Timeout, null, Unknown, Resend, R.Timeout, G.Unavailable, TimedOut)),
        .. Http(507, "quota_exceeded",
            new DeclaredError(F.QuotaExceeded, null, NotDone, No, R.NoSpace, G.ResourceExhausted, SpaceExceeded)),
    ];

    private static readonly ILookup<F, DeclaredError> ByFailure = Rows.ToLookup(static row => row.Failure);

    public static DeclaredError Of(F failure, string? reason, bool isPartlyDone = false) =>
        Choose(ByFailure[failure], reason, isPartlyDone)!;

    /// <summary>Finds the error that a response names; null if only a newer release knows its code.</summary>
    public static DeclaredError? Find(string code, string? reason = null, bool isUnknown = false) =>
        Choose(Rows.Where(row => row.Code == code), reason, isUnknown);

    /// <summary>Finds the first error with a gRPC message.</summary>
    public static DeclaredError? FindByText(string text) => Array.Find(Rows, row => row.Text == text);

    // If a reason has two rows, the second is for a write that was applied.
    private static DeclaredError? Choose(IEnumerable<DeclaredError> rows, string? reason, bool isUnknown) =>
        rows.LastOrDefault(row => row.Reason == reason && (isUnknown || row.Effect != Unknown))
        ?? rows.FirstOrDefault();

    private static IEnumerable<DeclaredError> Http(int status, string code, params DeclaredError[] rows) =>
        rows.Select(row => row with { Status = status, Code = code });
}
