namespace Quorate.Client;

/// <summary>Whether an open transaction watches what it has read, to learn of a conflict before its commit.</summary>
public enum EarlyConflict
{
    /// <summary>It does not: a conflict shows at the commit. The cheapest for short transactions.</summary>
    Off,

    /// <summary><see cref="ITransaction.Lost"/> is cancelled; the transaction can still read its revision.</summary>
    Notify,

    /// <summary><see cref="ITransaction.Lost"/> is cancelled, and its next operation fails.</summary>
    Fail,
}
