namespace Quorate.Server.Services;

/// <summary>What <see cref="WritePipeline"/> must wait for before the admission of a write can continue.</summary>
internal enum WaitReason
{
    None,

    /// <summary>The check of admin access, which may resolve the members' host names.</summary>
    AdminAccess,

    /// <summary>This member has not caught up since it started, or has left the cluster.</summary>
    Serving,

    /// <summary>An administrator's command may be revoking the claims that block it.</summary>
    ClaimRevocation,

    /// <summary>The local state denies the write. A follower catches up before the denial is final.</summary>
    LatestPermissions,

    /// <summary>A compaction, or the end of the writes in flight.</summary>
    FreeSpace,

    /// <summary>The write does not fit, but space may just have been freed through another member.</summary>
    LatestSize,

    /// <summary>The write does not fit. Its rejection may have to raise the NOSPACE alarm first.</summary>
    QuotaRejection,

    /// <summary>The stored values that the command needs; see <see cref="ApplyPrefetch"/>.</summary>
    Prefetch,

    /// <summary>The author of a forwarded request depends on whether its sender is a member.</summary>
    Author,

    /// <summary>The cluster does not record the time and author of writes yet.</summary>
    Stamps,

    /// <summary>No leader is known.</summary>
    Leader,

    /// <summary>Earlier puts take the memory for new values; see <see cref="WriteThrottle"/>.</summary>
    Memory,
}

/// <summary>The result of admission or of one of its steps: the write is admitted, is rejected, or must wait.</summary>
internal readonly record struct AdmissionVerdict(Failure? Error, WaitReason Wait)
{
    public static AdmissionVerdict Admitted => default;

    public bool IsAdmitted => Error is null && Wait == WaitReason.None;

    public static AdmissionVerdict Rejected(Failure error) => new(error, WaitReason.None);

    public static AdmissionVerdict WaitFor(WaitReason reason) => new(Error: null, reason);
}
