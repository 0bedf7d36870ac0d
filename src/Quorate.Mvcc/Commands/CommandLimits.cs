namespace Quorate.Mvcc;

/// <summary>
/// The limits of a command, unless <see cref="CommandBounds"/> overrides them. They are checked before proposing, never
/// at apply.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class CommandLimits
{
    /// <summary>The maximum size of a command, including its header: 1.5 MiB.</summary>
    public const int BytesMax = 1_572_864;

    /// <summary>
    /// The maximum length of each of a transaction's three lists: compares, success operations and failure operations.
    /// For a nested transaction, the limit is reduced by the length of its parent's longest list.
    /// </summary>
    public const int TxnOperationsMax = 128;

    /// <summary>
    /// The maximum nesting depth, counting the outermost transaction. It is part of the command format. Deeper nesting
    /// would exceed <c>TxnOperationsMax</c>, because each nested transaction is an operation of its parent.
    /// </summary>
    public const int TxnDepthMax = TxnOperationsMax + 1;

    /// <summary>The longest name or URL a member may publish, in bytes of UTF-8.</summary>
    public const int MemberTextBytesMax = 1024;

    /// <summary>The most client URLs a member may publish.</summary>
    public const int ClientUrlsMax = 64;
}
