namespace Quorate.Mvcc;

/// <summary>The point in the store's history that an operation reads while its log entry is being applied.</summary>
/// <param name="Base">The store's revision before the entry.</param>
/// <param name="Changes">How many changes the entry has made so far. They belong to the next revision.</param>
internal readonly record struct ReadPosition(Revision Base, uint Changes)
{
    /// <summary>
    /// The revision that a read reports: <c>Base</c> until the log entry has made a change, and the next revision after
    /// that.
    /// </summary>
    public Revision Visible => Changes > 0 ? Base.Next : Base;
}
