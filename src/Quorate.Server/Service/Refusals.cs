using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Service;

/// <summary>What callers are told when the member says no, or nothing in time. Decided here for all doors.</summary>
internal static class Refusals
{
    private static readonly Refusal WriteReplaced = new(
        RefusalCode.NoLeader, "the leader changed before the write was committed, and dropped it; it was not done");

    private static readonly Refusal WriteTimeout = new(
        RefusalCode.Timeout, "the write was proposed, and whether it is done was not known in time")
    {
        IsForWantOfQuorum = true,
    };

    private static readonly Refusal ReadTimeout = new(
        RefusalCode.Timeout, "no majority confirmed the read in time")
    {
        HarmlessToRepeat = true,
        IsForWantOfQuorum = true,
    };

    private static readonly Refusal ReadUnapplied = new(
        RefusalCode.Timeout,
        "a majority confirmed the read, and this member did not catch up in time; ask another, and check this disk")
    {
        HarmlessToRepeat = true,
        Reason = AdminReasons.NotApplied,
    };

    private static readonly Refusal ChangeReplaced = new(
        RefusalCode.NoLeader, "the leader changed before the change was committed, and dropped it; it was not done");

    private static readonly Refusal ChangeTimeout = new(
        RefusalCode.Timeout,
        "the change was proposed, and whether it is done was not known in time; GET /members tells")
    {
        IsForWantOfQuorum = true,
    };

    /// <summary>The state is larger than the quota, or an alarm says so.</summary>
    public static Refusal OfSize { get; } = new(
        RefusalCode.QuotaExceeded,
        $"{ErrorTexts.NoSpace}; make room with `quorate compact` or `quorate del`, then `quorate alarm disarm`");

    /// <summary>What is wrong with a command or a read, in etcd's words.</summary>
    public static Refusal Of(CommandFault fault) => fault.Code == CommandFaultCode.TooLarge
        ? new Refusal(RefusalCode.TooLarge, fault.Message)
        : Refusal.Invalid(fault.Message);

    /// <summary>Why a write brought no success; null when it did.</summary>
    public static Refusal? Of(in ProposeOutcome outcome) => outcome.Kind switch
    {
        OutcomeKind.Done => Of(outcome.Result),
        OutcomeKind.NotDone => outcome.Refused is { } reason ? Of(reason) : WriteReplaced,
        _ => WriteTimeout,
    };

    /// <summary>Why a read may not be answered; null when it may.</summary>
    public static Refusal? Of(in ReadOutcome outcome) =>
        outcome.Confirmed ? null
        : outcome.Refused is { } reason ? Of(reason)
        : outcome.Index == LogIndex.Zero ? ReadTimeout
        : ReadUnapplied;

    /// <summary>Why a proposal or read was not taken.</summary>
    public static Refusal Of(RefusalReason reason) => reason switch
    {
        RefusalReason.NoLeader => new(RefusalCode.NoLeader, "no leader is known; an election may be under way")
        {
            IsForWantOfQuorum = true,
        },
        RefusalReason.NotLeader => new(RefusalCode.NotLeader, "the member that was asked does not lead any more"),
        RefusalReason.Overloaded => new(RefusalCode.TooManyRequests, "too much is waiting for disk, quorum or apply"),
        RefusalReason.Transferring => new(RefusalCode.NoLeader, "leadership is being handed over"),
        RefusalReason.NoSpace => new(RefusalCode.NoSpace, "the disk of this member has no room for more log"),
        RefusalReason.Unconfigured => new(RefusalCode.Unconfigured, "this node belongs to no cluster yet")
        {
            IsForWantOfQuorum = true,
        },
        RefusalReason.Removed => new(RefusalCode.Unconfigured, "this node was removed from its cluster")
        {
            Reason = "removed",
            IsForWantOfQuorum = true,
        },
        RefusalReason.Joining => new(RefusalCode.NoLeader, "this node is being taken into another cluster"),
        RefusalReason.FeatureLevel => new(
            RefusalCode.PreconditionFailed,
            "not every member knows this yet: upgrade all of them, and the cluster goes on by itself")
        {
            Reason = AdminReasons.NotCapable,
        },
        RefusalReason.ShuttingDown => new(RefusalCode.ShuttingDown, "this node is stopping"),
        _ => new(RefusalCode.Internal, $"refused for a reason that has no name here: {reason}"),
    };

    /// <summary>Why there is no view of the store for a moment.</summary>
    public static Refusal Of(MemberRestartingException restarting) => new(RefusalCode.NoLeader, restarting.Message);

    /// <summary>Why a range cannot be read at a revision; null when it can.</summary>
    public static Refusal? Of(RangeResult result, long revision, Revision oldest) =>
        Of(result.Error, revision, oldest, result.Revision);

    /// <summary>Why a revision cannot be read while the store stands at another; null when it can.</summary>
    public static Refusal? Of(ReadError error, long revision, Revision oldest, Revision current) => error switch
    {
        ReadError.None => null,
        ReadError.Compacted => new(
            RefusalCode.Compacted,
            $"revision {revision} is compacted, and {oldest} the oldest that can be read; begin anew at the newest"),
        ReadError.FutureRevision => new(
            RefusalCode.FutureRevision,
            $"revision {revision} is not there yet; the store stands at {current} here")
        {
            HarmlessToRepeat = true,
        },
        _ => Refusal.Invalid("the cursor belongs to another range, or to the same one in another order"),
    };

    /// <summary>Why something that was applied, or read in its place, had no effect; null when it had.</summary>
    public static Refusal? Of(in ApplyResult result) => result.Error switch
    {
        ApplyError.None => null,
        ApplyError.Compacted => new(RefusalCode.Compacted, "that revision is compacted already"),
        ApplyError.FutureRevision => new(
            RefusalCode.FutureRevision, $"that revision is not there yet; the store stands at {result.Revision}"),
        ApplyError.KeyNotFound => new(RefusalCode.KeyNotFound, "there is no such key to keep the value or lease of"),
        ApplyError.LeaseExists => new(RefusalCode.LeaseExists, "there is a lease of that id already"),
        ApplyError.LeaseNotFound => new(RefusalCode.LeaseNotFound, "there is no such lease"),
        ApplyError.NoSpace => OfSize,
        ApplyError.Corrupt => new(
            RefusalCode.Corrupt,
            $"{ErrorTexts.Of(ApplyError.Corrupt)}; find the member that differs by `quorate endpoint hashkv --cluster`"
            + ", replace it, then `quorate alarm disarm`"),
        var error => TransactionRefusals.Of(result)
            ?? new(RefusalCode.Internal, $"committed and without effect: {ErrorTexts.Of(error)}"),
    };

    /// <summary>Why a change brought no success; null when it did.</summary>
    public static Refusal? Of(in ChangeOutcome outcome) => outcome.Kind switch
    {
        OutcomeKind.Done => null,
        OutcomeKind.NotDone => outcome.Refused is { } why ? Of(why, outcome.Words) : ChangeReplaced,
        _ => ChangeTimeout,
    };

    /// <summary>Why leadership was not handed over, or no election begun.</summary>
    public static Refusal Of(TransferRefusal why) => why switch
    {
        TransferRefusal.NotLeader => Named(why, RefusalCode.NotLeader, "this member does not lead"),
        TransferRefusal.LeadsAlready => Named(why, RefusalCode.Conflict, "that member leads already"),
        TransferRefusal.NoSuchVoter => Named(why, RefusalCode.PreconditionFailed, "there is no other voter to lead"),
        TransferRefusal.NotAVoter => Named(
            why, RefusalCode.PreconditionFailed, "this node is no voter of a cluster, and cannot lead")
            with { IsForWantOfQuorum = true },
        TransferRefusal.UnderWay => Named(
            why, RefusalCode.Conflict, "leadership was not taken in time, and stays or is being handed over; try again")
            with { HarmlessToRepeat = true },
        _ => Named(why, RefusalCode.Conflict, "an earlier election is not settled here; try again")
            with { HarmlessToRepeat = true },
    };

    /// <summary>Why a member cannot lead that counts in no quorum.</summary>
    public static Refusal OfNoVoter(MemberInfo member)
    {
        var itself = member.StaysLearner ? "" : ", which the cluster does by itself once it has caught up";
        return Named(
            TransferRefusal.NotAVoter, RefusalCode.PreconditionFailed, member.IsAnnounced
                ? $"{member} was announced and has not run yet: start it first"
                : $"\"{member.Name}\" is a learner, and only a voter can lead: promote it first by "
                    + $"`{TypedCommand.Promote(member.Name)}`{itself}");
    }

    private static Refusal Of(ChangeRefusal why, string words) =>
        new(CodeOf(why), words)
        {
            Reason = WordOf(why.ToString()),
            HarmlessToRepeat = why is ChangeRefusal.ChangeUnderWay or ChangeRefusal.NotCaughtUp or ChangeRefusal.Busy
                or ChangeRefusal.Unreachable,
            IsForWantOfQuorum = why is ChangeRefusal.NoLeader or ChangeRefusal.NotReady or ChangeRefusal.Unconfigured
                or ChangeRefusal.Removed or ChangeRefusal.WouldLoseQuorum,
        };

    private static RefusalCode CodeOf(ChangeRefusal why) => why switch
    {
        ChangeRefusal.NoLeader or ChangeRefusal.NotReady => RefusalCode.NoLeader,
        ChangeRefusal.Unconfigured or ChangeRefusal.Removed => RefusalCode.Unconfigured,
        ChangeRefusal.ShuttingDown => RefusalCode.ShuttingDown,
        ChangeRefusal.Overloaded => RefusalCode.TooManyRequests,
        ChangeRefusal.NoSuchMember => RefusalCode.NotFound,
        ChangeRefusal.Invalid => RefusalCode.InvalidArgument,
        ChangeRefusal.NameTaken => RefusalCode.NameTaken,
        ChangeRefusal.HasData => RefusalCode.HasData,
        ChangeRefusal.OtherCluster or ChangeRefusal.OtherDirectory => RefusalCode.OtherCluster,
        ChangeRefusal.LastVoter or ChangeRefusal.WouldLoseQuorum or ChangeRefusal.NotALearner
            or ChangeRefusal.TooMany => RefusalCode.PreconditionFailed,
        _ => RefusalCode.Conflict,
    };

    private static Refusal Named(TransferRefusal why, RefusalCode code, string words) =>
        new(code, words) { Reason = WordOf(why.ToString()) };

    /// <summary>A name as a word for programs, as in no_such_member.</summary>
    public static string WordOf(string name) => string.Concat(
        name.Select((letter, i) => char.IsUpper(letter) && i > 0
            ? $"_{char.ToLowerInvariant(letter)}"
            : $"{char.ToLowerInvariant(letter)}"));
}
