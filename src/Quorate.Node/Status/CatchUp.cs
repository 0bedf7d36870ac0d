namespace Quorate.Node;

/// <summary>What a member still has to apply before clients can rely on its keys, users and roles.</summary>
internal enum CatchUp
{
    /// <summary>
    /// The member has caught up. It keeps this status until it restarts, even if it falls behind again.
    /// </summary>
    Done,

    /// <summary>
    /// The member is applying the entries that its log records as committed. This needs no other member.
    /// </summary>
    Replaying,

    /// <summary>
    /// The member is waiting to learn whether a change to users or roles in its log was committed. It may already have
    /// enforced that change before it restarted.
    /// </summary>
    ConfirmingAuth,

    /// <summary>
    /// The member is regaining the entries that it had before its log was lost or its corrupt state was set aside.
    /// </summary>
    Restoring,

    /// <summary>The member is applying the entries that were committed before it first reached a leader.</summary>
    Joining,

    /// <summary>The member was given a root password, and has not applied an entry that enables auth yet.</summary>
    EnablingAuth,
}
