using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Server.Services;
using Shared;

namespace Quorate.Server.Tests.Errors;

/// <summary>Failures as the service layer creates them, by name.</summary>
internal static class ErrorSamples
{
    private const string Message = "the message";

    public static IEnumerable<(string Name, Failure Failure)> All =>
    [
        .. Each<FailureCode>(static code => new(code, Message)),
        .. Each<RefusalReason>(Failures.Of),
        .. Each<TransferRefusal>(Failures.Of),
        .. Each<ChangeRefusal>(static why => Failures.Of(ChangeOutcome.NotDone(why, Message))),
        .. Each<ApplyError>(static error => Failures.Of(ResultOf(error))),
        .. Each<TimeoutCause>(static cause => Failures.Of(ChangeOutcome.Unknown(default))! with { Cause = cause }),
        .. new[] { HistoryError.Future, HistoryError.NoSource, HistoryError.DestinationExists }.Select(static error =>
            ($"HistoryError.{error}", HistoryFailures.Of(new HistoryFault(error, 2, [97]), default))),
        .. new[]
        {
            AdminReasons.Invalid, AdminReasons.NotALearner, AdminReasons.NotAVoter, AdminReasons.WouldLoseQuorum,
            AdminReasons.TooFewStarted, AdminReasons.TooManyLearners, AdminReasons.NotAVersion,
            AdminReasons.WrongDowngradeTarget, AdminReasons.NoClusterVersion, AdminReasons.DowngradeEnabled,
            AdminReasons.NoDowngrade,
        }.Select(static reason => ($"admin {reason}", AdminReasons.Reject(reason, Message))),
        ("read timeout", Failures.Of(default(ReadOutcome))!),
        ("damaged value", Failures.DamagedValue),
        ("unreadable response", Failures.ResultUnreadable),
        ("purge without a response", Failures.Of(RefusalReason.ShuttingDown) with { IsPartlyDone = true }),
        ("stream without a leader", Failures.Of(RefusalReason.NoLeader) with { Code = FailureCode.ShuttingDown }),
        ("quorum lost", Failures.Of(RefusalReason.NoLeader) with { Reason = "quorum_lost" }),
        ("backlog", Backlog.Rejection),
        ("memory budget", new MemoryBudget(1).Reject()),
        ("memory budget after a write", new MemoryBudget(1).Reject(wasApplied: true)),
        ("backup aborted", Failures.BackupAborted),
        ("connection limit", TooManyConnections()),
        ("keys keep changing", HistoryFailures.KeepsChanging),
        ("basis lost", TransactionFailures.BasisLost),
        ("behind", TransactionFailures.Behind(default)),
        ("old auth revision", AuthFailures.OldRevision),
        ("no password", UserFailures.NoPassword),
        ("password too long", UserFailures.PasswordTooLong),
        ("empty user name", UserFailures.NameEmpty),
        ("learner", Failure.WithEtcdText(FailureCode.PreconditionFailed, "learner")),
        ("prefix bytes", PolicyText.FailureOf(new ExceededLimit([97], IsKeys: false, 1))),
        ("user rate", Limits.TooFast),
        ("user leases", Limits.TooManyLeases),
    ];

    private static UserLimit Limits => new(new UserPolicy("bob", 1, 1, 1), null!, null!);

    private static IEnumerable<(string, Failure)> Each<T>(Func<T, Failure?> create)
        where T : struct, Enum =>
        from value in Enum.GetValues<T>()
        let failure = create(value)
        where failure is not null
        select ($"{typeof(T).Name}.{value}", failure);

    private static ApplyResult ResultOf(ApplyError error) => error switch
    {
        ApplyError.Conflict => new() { Error = error, Conflict = new(default, default, default, default, default) },
        ApplyError.LimitExceeded => new() { Error = error, Exceeded = new([97], IsKeys: true, 1) },
        _ => new() { Error = error },
    };

    private static Failure TooManyConnections()
    {
        using var admission = new ConnectionLimit(new MemoryBudget(1 << 30), max: 0).Admit();
        return admission.Rejection!;
    }
}
