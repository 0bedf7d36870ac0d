using System.Runtime.CompilerServices;
using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>How a call ended, in the terms that all APIs share.</summary>
internal enum CallResult
{
    Ok,
    Failed,
    Denied,
    Overloaded,
    Abandoned,
    Unknown,
}

/// <summary>Applies an operation's rules to one call: access, rate limit, audit and load accounting.</summary>
/// <remarks>Every waiting call holds this struct, so the services are passed to it instead of stored in it.</remarks>
internal readonly record struct CallScope(Operation Operation, long StartedAt)
{
    public static CallScope Begin(ServiceLayer services, Operation operation) =>
        new(operation, services.Time.GetTimestamp());

    /// <summary>
    /// Applies the rate limit to an admitted <see cref="OperationEffect.Mixed"/> call, once its body is parsed. One
    /// that only deletes is limited like a delete. The command is null if the body is invalid.
    /// </summary>
    public static ValueTask<Failure?> AdmitTransactionAsync(
        UserLimits limits, Operation operation, Caller caller, Command? command, long bytes, TimeSpan timeLeft) =>
        limits.AdmitAsync(
            caller, (CountDeletes(command) > 0 ? OperationTable.DeleteRange : operation).OverRate, bytes, timeLeft);

    /// <summary>
    /// Returns the caller if it has access and no rate limit, and needs no waiting. Otherwise returns null, and
    /// <see cref="AdmitAsync"/> decides.
    /// </summary>
    public Caller? TryAdmit(ServiceLayer services, Credentials credentials) =>
        services.Authorizer.TryAdmit(credentials, Operation.Access) is { } caller
        && !services.Limits.HasRateLimit(caller)
            ? caller
            : null;

    /// <summary>Identifies the caller, and checks its access and its rate. Returns an error if either fails.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<(Caller Caller, Failure? Error)> AdmitAsync(
        ServiceLayer services, Credentials credentials, long bytes, DateTime? deadline, CancellationToken callerGone)
    {
        var (caller, denial) = await services.Authorizer.AdmitAsync(credentials, Operation.Access, callerGone);
        if (!services.Limits.HasRateLimit(caller))
        {
            return (caller, denial);
        }

        // AdmitTransactionAsync applies the rate limit later, once the request's body is known.
        if (denial is null && Operation.Effect == OperationEffect.Mixed)
        {
            return (caller, null);
        }

        // A denied request counts too. It is only delayed, so that its caller still gets the denial.
        var over = denial is null ? Operation.OverRate : OverRate.Delay;
        var timeLeft = deadline - services.Time.GetUtcNow().UtcDateTime;
        var rateError = await services.Limits.AdmitAsync(caller, over, bytes, timeLeft);
        return (caller, rateError ?? denial);
    }

    /// <summary>
    /// Audits the call, and adds it to the load of its caller, which is null if it was never identified. Returns the
    /// call's latency without any delay by a rate limit.
    /// </summary>
    public TimeSpan End<T>(
        ServiceLayer services, Caller? caller, long bytes, CallResult result, T call, Func<T, AuditEvent> describe)
    {
        if (services.Audit is { } log)
        {
            Audit(log, caller, result, call, describe);
        }

        var now = services.Time.GetTimestamp();
        var elapsed = services.Time.GetElapsedTime(StartedAt, now) - (caller?.Usage.Delay ?? default);
        var accounting = Operation.Accounting;
        if (caller is not null && accounting != Accounting.Uncounted)
        {
            // The duration of a call that mostly waits for other clients, such as a lock, is not load on this member.
            services.Load.Record(caller, new Cost(1, bytes, accounting == Accounting.Waits ? default : elapsed), now);
        }

        return elapsed;
    }

    /// <summary>
    /// Records a call, or one request of a stream, if it belongs in the audit log. <paramref name="describe"/> supplies
    /// its credentials, action, target and error.
    /// </summary>
    public void Audit<T>(AuditLog? log, Caller? caller, CallResult result, T call, Func<T, AuditEvent> describe)
    {
        // A password check that the client abandoned, or that was dropped from the queue, counts as a failed login.
        var isLogin = Operation.Auditing == Auditing.FailedLogins;
        var wasDropped = result is CallResult.Abandoned or CallResult.Overloaded;
        var mayBeFailedLogin = wasDropped && (isLogin || caller is null or { Error: not null });
        var isAlwaysAudited = result == CallResult.Denied || Operation.Auditing == Auditing.AllCalls;
        if (log is null || !(isAlwaysAudited || mayBeFailedLogin))
        {
            return;
        }

        var entry = describe(call);

        // Any other call is a login only if it carried a password, by HTTP Basic authentication.
        var isFailedLogin = mayBeFailedLogin && (isLogin || entry.Credentials.Basic is not null);
        if (isAlwaysAudited || isFailedLogin)
        {
            log.Record(entry with
            {
                User = caller?.User,
                IsDenied = isFailedLogin || result == CallResult.Denied,
                // A call that ended before its caller was identified cannot have taken effect.
                IsUnknown = caller is not null && result is CallResult.Abandoned or CallResult.Unknown,
                Error = result == CallResult.Abandoned ? AuditEvent.Abandoned
                    : result == CallResult.Ok ? null
                    : entry.Error,
            });
        }
    }

    // Counts a transaction's deletes, or returns null if it has other operations. Single-key reads are allowed, because
    // a conditional delete reads the key when its compare fails.
    private static int? CountDeletes(object? part) => part switch
    {
        CommitCommand { Puts.Count: 0, Adjusts.Count: 0 } commit => commit.Removes.Count,
        TxnCommand txn => txn.Success.Concat(txn.Failure).Aggregate((int?)0, (sum, next) => sum + CountDeletes(next)),
        TxnOperation.Txn nested => CountDeletes(nested.Command),
        TxnOperation.DeleteRange => 1,
        TxnOperation.Range { Query.RangeEnd.IsEmpty: true } => 0,
        _ => null,
    };
}
