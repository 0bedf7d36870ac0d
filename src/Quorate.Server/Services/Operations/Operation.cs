using System.Runtime.CompilerServices;

namespace Quorate.Server.Services;

/// <summary>The rules of one operation. None has a default, so an operation that lacks one does not compile.</summary>
internal sealed record Operation(
    Access Access, OperationEffect Effect, OverRate OverRate, Accounting Accounting, Auditing Auditing,
    ServedBy ServedBy, [CallerMemberName] string Name = "")
{
    /// <summary>A preview frees no space, so it is rejected above a rate limit, even for a delete.</summary>
    public Operation AsDryRun() =>
        this with { Effect = OperationEffect.Read, OverRate = OverRate.Reject, Auditing = Auditing.Denials };
}

/// <summary>Whether an operation changes anything. Web pages of other origins may only read.</summary>
internal enum OperationEffect
{
    Read,
    Write,

    /// <summary>A write, unless the request asks for a dry run.</summary>
    Edit,

    /// <summary>The effect depends on the request's body; see <see cref="CallScope.AdmitTransactionAsync"/>.</summary>
    Mixed,
}

/// <summary>What a call adds to its caller's load in <c>quorate top</c>.</summary>
internal enum Accounting
{
    Timed,

    /// <summary>The call mostly waits for other clients, so its duration is not counted.</summary>
    Waits,
    Uncounted,
}

/// <summary>Which calls of an operation the audit log records.</summary>
internal enum Auditing
{
    Denials,

    /// <summary>Denials, and calls that ended before the password in their body was checked.</summary>
    FailedLogins,
    AllCalls,
}

/// <summary>Which members serve a gRPC call. Over HTTP, every member serves a request or redirects it.</summary>
[Flags]
internal enum ServedBy
{
    /// <summary>A learner rejects the call, as in etcd.</summary>
    Voters = 0,
    AnyMember = 1,

    /// <summary>
    /// A follower whose disk is full forwards the call to the leader. This is not safe for admin calls: with auth off,
    /// the leader would accept them just because they come from a member.
    /// </summary>
    Relayed = 2,
}
