namespace Quorate.Node;

/// <summary>What a member still has to apply before clients can rely on its keys, users and roles.</summary>
internal enum CatchUp
{
    /// <summary>
    /// Nothing remains. The state may still lag, but this value does not change until the member restarts.
    /// </summary>
    Done,

    /// <summary>The entries that its log records as committed. This needs no other member.</summary>
    Replaying,

    /// <summary>A change of users or roles at the end of its log, which it may have enforced already.</summary>
    ConfirmingAuth,

    /// <summary>What it had before its log was lost or its corrupt state was set aside.</summary>
    Restoring,

    /// <summary>What the cluster committed before this member first reached a leader.</summary>
    Joining,
}
