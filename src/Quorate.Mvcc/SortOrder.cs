namespace Quorate.Mvcc;

/// <summary>In which direction a range is ordered. The numbers are part of the command format.</summary>
public enum SortOrder : byte
{
    /// <summary>
    /// Ascending by key. With another sort target, limit + 1 keys are read in key order, then sorted and truncated.
    /// </summary>
    None = 0,

    /// <summary>Least first.</summary>
    Ascend = 1,

    /// <summary>Greatest first.</summary>
    Descend = 2,
}
