using static Quorate.Server.Access;
using static Quorate.Server.Services.Accounting;
using static Quorate.Server.Services.Auditing;
using static Quorate.Server.Services.OperationEffect;
using static Quorate.Server.Services.OverRate;
using static Quorate.Server.Services.ServedBy;

namespace Quorate.Server.Services;

/// <summary>Every operation with its rules, for all APIs.</summary>
/// <remarks>
/// Above a rate limit, operations that free resources are only delayed. So are those that clients use as health probes,
/// because a rejection would look like an outage.
/// </remarks>
internal static class OperationTable
{
    public static readonly Operation
        Range = new(Scoped, Read, Reject, Timed, Denials, Voters | Relayed),
        SerializableRange = Range with { ServedBy = AnyMember | Relayed },
        Put = new(Scoped, Write, Reject, Timed, Denials, Voters | Relayed),
        DeleteRange = new(Scoped, Write, Delay, Timed, Denials, Voters | Relayed),
        Txn = new(Scoped, Mixed, Reject, Timed, Denials, Voters | Relayed),
        Compact = new(Admin, Write, Ignore, Timed, AllCalls, Voters),
        Watch = new(Scoped, Read, Delay, Waits, Denials, Voters),
        MultiplexedWatch = Watch with { Access = ScopedPerRequest },

        LeaseGrant = new(User, Write, Reject, Timed, Denials, Voters | Relayed),
        LeaseRevoke = new(Scoped, Write, Delay, Timed, Denials, Voters | Relayed),
        LeaseKeepAlive = new(Scoped, Write, Ignore, Waits, Denials, Voters | Relayed),
        LeaseRead = new(Scoped, Read, Reject, Timed, Denials, Voters | Relayed),

        // Locks and elections.
        Acquire = new(Scoped, Write, Reject, Waits, Denials, Voters),
        Release = new(Scoped, Write, Delay, Timed, Denials, Voters),
        Proclaim = new(Scoped, Write, Reject, Timed, Denials, Voters),
        ElectionRead = new(Scoped, Read, Reject, Timed, Denials, Voters),
        Observe = new(Scoped, Read, Reject, Waits, Denials, Voters),

        // Optimistic transactions.
        Basis = new(User, Read, Reject, Timed, Denials, AnyMember),
        BasisRead = new(Scoped, Read, Reject, Timed, Denials, AnyMember),
        Commit = new(Scoped, Mixed, Reject, Timed, Denials, AnyMember),
        Reserve = new(Scoped, Write, Reject, Timed, Denials, AnyMember),
        Pin = new(User, Write, Reject, Timed, Denials, AnyMember),
        ClaimRelease = new(User, Write, Delay, Timed, Denials, AnyMember),
        Describe = new(User, Read, Delay, Timed, Denials, AnyMember),
        Conflicts = new(Root, Read, Delay, Timed, Denials, AnyMember),

        RangeAt = Range with { ServedBy = AnyMember },
        History = new(Scoped, Read, Reject, Timed, Denials, AnyMember),
        Revert = new(Scoped, Edit, Reject, Timed, AllCalls, AnyMember),
        Copy = new(Scoped, Edit, Reject, Timed, AllCalls, AnyMember),
        BulkDelete = new(Scoped, Edit, Delay, Timed, AllCalls, AnyMember),
        Purge = new(Admin, Write, Ignore, Timed, AllCalls, AnyMember),
        PolicyList = new(User, Read, Delay, Timed, Denials, AnyMember),
        PolicyChange = new(Admin, Write, Ignore, Timed, AllCalls, AnyMember),

        Authenticate = new(Anyone, Write, Ignore, Timed, FailedLogins, Voters),
        AuthStatus = new(Anyone, Read, Ignore, Timed, Denials, Voters),
        AuthRead = new(Scoped, Read, Reject, Timed, Denials, Voters),
        AuthList = new(Root, Read, Delay, Timed, Denials, Voters),
        AuthChange = new(Admin, Write, Ignore, Timed, AllCalls, Voters),

        MemberList = new(User, Read, Delay, Timed, Denials, Voters),
        MemberChange = new(Admin, Write, Ignore, Timed, AllCalls, Voters),
        MemberJoin = new(Join, Write, Ignore, Timed, AllCalls, AnyMember),
        MoveLeader = new(Admin, Write, Ignore, Timed, AllCalls, Voters),
        ClusterControl = new(Setup, Write, Ignore, Timed, AllCalls, AnyMember),
        NodeControl = new(Admin, Write, Ignore, Timed, AllCalls, AnyMember),

        Status = new(UserOrPeer, Read, Delay, Timed, Denials, AnyMember),
        Hash = new(Root, Read, Delay, Timed, Denials, Voters),
        AlarmList = new(User, Read, Reject, Timed, Denials, Voters),
        AlarmChange = new(Admin, Write, Ignore, Timed, AllCalls, Voters),
        Defragment = new(Admin, Write, Ignore, Timed, AllCalls, Voters),
        Downgrade = new(Admin, Write, Ignore, Timed, AllCalls, Voters),
        Snapshot = new(Admin, Read, Ignore, Timed, AllCalls, AnyMember),
        Monitor = new(Anyone, Read, Ignore, Timed, Denials, Voters),
        MonitorStream = Monitor with { Accounting = Waits },

        // A live view polls Top every second, which would flood the audit log and the view itself.
        Top = new(Admin, Read, Ignore, Uncounted, Denials, AnyMember),
        Browse = new(User, Read, Reject, Timed, Denials, AnyMember),
        BrowseStream = Browse with { Accounting = Waits },
        StaticContent = new(Anyone, Read, Ignore, Timed, Denials, AnyMember),

        // A large import sends many of these before its first write.
        Classify = History with { OverRate = Delay },

        // It only reads, but counts as a write so that pages of other origins cannot send this POST either.
        PostedClassify = Classify with { Effect = Write };
}
