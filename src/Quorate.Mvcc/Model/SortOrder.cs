namespace Quorate.Mvcc;

/// <summary>In which direction a range is ordered. The numbers are part of the command format.</summary>
public enum SortOrder : byte
{
    /// <summary>
    /// No explicit order: keys are returned in ascending order. If the sort target is not the key, only the first limit
    /// + 1 keys in key order are sorted by that target, and the result is then cut to the limit.
    /// </summary>
    None = 0,

    /// <summary>Least first.</summary>
    Ascend = 1,

    /// <summary>Greatest first.</summary>
    Descend = 2,
}
