using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>Converts the member's rejections and timeouts to failures, for all APIs.</summary>
internal static class Failures
{
    private static readonly Failure WriteReplaced = new(
        FailureCode.NoLeader, "the write was not applied: the leader changed before it was committed");

    private static readonly Failure WriteTimeout = new(
        FailureCode.Timeout, "the write timed out and may or may not have been applied")
    {
        LacksLeaderOrQuorum = true,
    };

    private static readonly Failure ReadQuorumTimeout = new(
        FailureCode.Timeout, "the read timed out waiting for confirmation from a quorum")
    {
        IsSafeToRetry = true,
        LacksLeaderOrQuorum = true,
    };

    private static readonly Failure ReadApplyTimeout = new(
        FailureCode.Timeout,
        "the read timed out waiting for this member to catch up; use another member, and check this member's disk")
    {
        IsSafeToRetry = true,
        Reason = AdminReasons.NotApplied,
    };

    private static readonly Failure ChangeReplaced = new(
        FailureCode.NoLeader, "the change was not applied: the leader changed before it was committed");

    private static readonly Failure ChangeTimeout = new(
        FailureCode.Timeout,
        "the change timed out and may or may not have been applied; check GET /members")
    {
        LacksLeaderOrQuorum = true,
    };

    /// <summary>The store exceeds its quota, or the NOSPACE alarm is raised.</summary>
    public static Failure QuotaExceeded { get; } = new(
        FailureCode.QuotaExceeded,
        $"{ErrorTexts.NoSpace}; free space with `{TypedCommand.Compact}` or `quorate del`, or raise "
        + $"--quota-backend-bytes, then run `{TypedCommand.DisarmAlarms}`; compaction does not free the history that "
        + "policies keep: see `quorate policy list`");

    /// <summary>A backup held more old data than the member's memory allows.</summary>
    public static Failure BackupAborted { get; } = new(FailureCode.MemoryExhausted, BackupAbortedException.Cause)
    {
        Reason = "backup_memory",
    };

    /// <summary>A stored value does not match its checksum.</summary>
    public static Failure DamagedValue { get; } = new(
        FailureCode.Unreadable, "a stored value is damaged on this member; use another member, and see this one's log");

    /// <summary>The operating system failed to read a stored value.</summary>
    public static Failure DiskError { get; } = new(
        FailureCode.Unreadable,
        "this member failed to read a stored value from its disk; retry or use another member, and see this one's log");

    /// <summary>
    /// A write was applied, but a stored value for its response cannot be read. The code is <c>Internal</c>, so that
    /// clients do not retry the write.
    /// </summary>
    public static Failure ResultUnreadable { get; } = new(
        FailureCode.Internal,
        "the write was applied, but this member cannot read the stored values for its response; do not repeat it, and "
        + "read the keys from another member");

    /// <summary>The failure for an invalid command or query, with etcd's message.</summary>
    public static Failure Of(CommandFault fault) => fault.Code == CommandFaultCode.TooLarge
        ? new Failure(FailureCode.TooLarge, fault.Message)
        : Failure.Invalid(fault.Message);

    /// <summary>The failure of a write, or null on success.</summary>
    public static Failure? Of(in ProposeOutcome outcome) => outcome.Kind switch
    {
        OutcomeKind.Done => Of(outcome.Result),
        // Without a reason, the entry was accepted but a new leader replaced it.
        OutcomeKind.NotDone => outcome.Refused is { } reason ? Of(reason) : WriteReplaced,
        _ => WriteTimeout,
    };

    /// <summary>The failure of a ReadIndex request, or null if it was confirmed.</summary>
    /// <remarks>After a timeout, a nonzero index was confirmed by a quorum but not applied here in time.</remarks>
    public static Failure? Of(in ReadOutcome outcome) =>
        outcome.Confirmed ? null
        : outcome.Refused is { } reason ? Of(reason)
        : outcome.Index == LogIndex.Zero ? ReadQuorumTimeout
        : ReadApplyTimeout;

    /// <summary>The failure for a rejected proposal or read.</summary>
    public static Failure Of(RefusalReason reason) => reason switch
    {
        RefusalReason.NoLeader => new(FailureCode.NoLeader, "no leader; an election may be in progress")
        {
            LacksLeaderOrQuorum = true,
        },
        RefusalReason.NotLeader => new(
            FailureCode.NotLeader, "the member that received the request is no longer the leader"),
        RefusalReason.Overloaded => new(
            FailureCode.TooManyRequests, "too many requests are waiting to be written, committed or applied"),
        RefusalReason.Transferring => new(FailureCode.NoLeader, "a leadership transfer is in progress"),
        RefusalReason.NoSpace => new(FailureCode.NoSpace, "this member's disk is full"),
        RefusalReason.Unconfigured => new(FailureCode.Unconfigured, "this node is not a member of a cluster yet")
        {
            LacksLeaderOrQuorum = true,
        },
        RefusalReason.Removed => new(FailureCode.Unconfigured, "this node was removed from its cluster")
        {
            Reason = "removed",
            LacksLeaderOrQuorum = true,
        },
        RefusalReason.Joining => new(FailureCode.NoLeader, "this node is joining a different cluster"),
        RefusalReason.FeatureLevel => new(
            FailureCode.PreconditionFailed,
            "not all members support this feature yet: upgrade all of them, and it is enabled automatically "
            + "unless --max-feature-level holds it back")
        {
            Reason = AdminReasons.NotCapable,
        },
        RefusalReason.ShuttingDown => new(FailureCode.ShuttingDown, "this node is stopping"),
        _ => new(FailureCode.Internal, $"the request was rejected: {reason}"),
    };

    /// <summary>The failure for a store that is briefly unavailable while the member restarts.</summary>
    public static Failure Of(MemberRestartingException restarting) => new(FailureCode.NoLeader, restarting.Message);

    /// <summary>Converts a range read's error to a failure; null if the read succeeded.</summary>
    public static Failure? Of(RangeResult result, long revision, Revision oldest) =>
        Of(result.Error, revision, oldest, result.Revision);

    /// <summary>The failure of a read at a given revision, or null on success.</summary>
    public static Failure? Of(ReadError error, long revision, Revision oldest, Revision current) => error switch
    {
        ReadError.None => null,
        ReadError.Compacted => new(
            FailureCode.Compacted,
            $"revision {revision} has been compacted; the oldest available is {oldest}; start again from the current "
            + "revision"),
        ReadError.FutureRevision => new(
            FailureCode.FutureRevision,
            $"revision {revision} is a future revision; this member is at revision {current}")
        {
            IsSafeToRetry = true,
        },
        _ => Failure.Invalid("the cursor belongs to a different range or sort order"),
    };

    /// <summary>The failure of an applied command or a read-only transaction, or null on success.</summary>
    public static Failure? Of(in ApplyResult result) => result.Error switch
    {
        ApplyError.None => null,
        ApplyError.Compacted => new(FailureCode.Compacted, "that revision has already been compacted"),
        ApplyError.FutureRevision => new(
            FailureCode.FutureRevision,
            $"that revision is a future revision; the current revision is {result.Revision}"),
        ApplyError.KeyNotFound => new(
            FailureCode.KeyNotFound, "the key does not exist, so its value or lease cannot be kept"),
        ApplyError.LeaseExists => new(FailureCode.LeaseExists, "a lease with that id already exists"),
        ApplyError.LeaseNotFound => new(FailureCode.LeaseNotFound, "the lease does not exist or has expired"),
        ApplyError.TooManyPurges => new(FailureCode.PreconditionFailed, ErrorTexts.Of(result.Error)),
        ApplyError.NoSpace => QuotaExceeded,
        ApplyError.LimitExceeded => PolicyText.FailureOf(result.Exceeded!),
        ApplyError.TooManyPolicies => new(FailureCode.PreconditionFailed, ErrorTexts.Of(result.Error)),
        ApplyError.PermissionDenied => AuthFailures.Denied,
        ApplyError.UserNameEmpty => AuthFailures.Anonymous,
        ApplyError.CredentialsRevoked => AuthFailures.InvalidToken,
        ApplyError.Corrupt => new(
            FailureCode.Corrupt,
            $"{ErrorTexts.Of(ApplyError.Corrupt)}; find the member that differs with `quorate endpoint hashkv "
            + $"--cluster`, replace it, then run `{TypedCommand.DisarmAlarms}`"),
        var error => TransactionFailures.Of(result) ?? UserFailures.Of(error)
            ?? new(FailureCode.Internal, $"the request had no effect: {ErrorTexts.Of(error)}"),
    };

    /// <summary>The failure of a membership change, or null on success.</summary>
    public static Failure? Of(in ChangeOutcome outcome) => outcome.Kind switch
    {
        OutcomeKind.Done => null,
        // Without a reason, the entry was accepted but a new leader replaced it.
        OutcomeKind.NotDone => outcome.Refused is { } why ? Of(why, outcome.Words) : ChangeReplaced,
        _ => ChangeTimeout,
    };

    /// <summary>The failure for a rejected leadership transfer or election.</summary>
    public static Failure Of(TransferRefusal why) => why switch
    {
        TransferRefusal.NotLeader => WithReason(why, FailureCode.NotLeader, "this member is not the leader"),
        TransferRefusal.LeadsAlready => WithReason(why, FailureCode.Conflict, "that member is already the leader"),
        TransferRefusal.NoSuchVoter => WithReason(
            why, FailureCode.PreconditionFailed, "there is no other voter to transfer leadership to"),
        TransferRefusal.NotAVoter => WithReason(
            why, FailureCode.PreconditionFailed, "this node is not a voter and cannot become leader")
            with
        { LacksLeaderOrQuorum = true },
        TransferRefusal.UnderWay => WithReason(
            why, FailureCode.Conflict,
            "the leadership transfer did not complete in time and may still be in progress; try again"),
        // NotDurable: the term and vote of the earlier election are not on disk yet.
        _ => WithReason(
            why, FailureCode.Conflict, "an earlier election is still in progress on this member; try again"),
    };

    /// <summary>The failure for an attempt to make a non-voter the leader.</summary>
    public static Failure OfNonVoter(MemberInfo member)
    {
        var orWait = member.StaysLearner ? "" : ", or wait for it to be promoted automatically once it has caught up";
        return WithReason(
            TransferRefusal.NotAVoter, FailureCode.PreconditionFailed, member.IsAnnounced
                ? $"{member} was announced but has not started yet: start it first"
                : $"\"{member.Name}\" is a learner, and only a voter can become leader: promote it with "
                    + $"`{TypedCommand.Promote($"{member.Id}")}`{orWait}");
    }

    private static Failure Of(ChangeRefusal why, string message) =>
        new(CodeOf(why), message)
        {
            Reason = ToSnakeCase(why.ToString()),
            LacksLeaderOrQuorum = why is ChangeRefusal.NoLeader or ChangeRefusal.NotReady or ChangeRefusal.Unconfigured
                or ChangeRefusal.Removed or ChangeRefusal.WouldLoseQuorum,
        };

    private static FailureCode CodeOf(ChangeRefusal why) => why switch
    {
        ChangeRefusal.NoLeader or ChangeRefusal.NotReady => FailureCode.NoLeader,
        ChangeRefusal.Unconfigured or ChangeRefusal.Removed => FailureCode.Unconfigured,
        ChangeRefusal.ShuttingDown => FailureCode.ShuttingDown,
        ChangeRefusal.Overloaded => FailureCode.TooManyRequests,
        ChangeRefusal.NoSuchMember => FailureCode.NotFound,
        ChangeRefusal.Invalid => FailureCode.InvalidArgument,
        ChangeRefusal.NameTaken => FailureCode.NameTaken,
        ChangeRefusal.HasData => FailureCode.HasData,
        ChangeRefusal.OtherCluster or ChangeRefusal.OtherDirectory => FailureCode.OtherCluster,
        ChangeRefusal.LastVoter or ChangeRefusal.WouldLoseQuorum or ChangeRefusal.NotALearner
            or ChangeRefusal.TooMany => FailureCode.PreconditionFailed,
        _ => FailureCode.Conflict,
    };

    private static Failure WithReason(TransferRefusal why, FailureCode code, string message) =>
        new(code, message) { Reason = ToSnakeCase(why.ToString()) };

    /// <summary>Converts a PascalCase name to snake_case, such as <c>no_such_member</c>.</summary>
    public static string ToSnakeCase(string name) => string.Concat(
        name.Select((letter, i) => char.IsUpper(letter) && i > 0
            ? $"_{char.ToLowerInvariant(letter)}"
            : $"{char.ToLowerInvariant(letter)}"));
}
