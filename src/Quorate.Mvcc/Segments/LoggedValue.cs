namespace Quorate.Mvcc;

/// <summary>A large value that no checkpoint has saved yet, and its position in the log entry that wrote it.</summary>
/// <param name="Row">The value's id in the store's segment files; see <see cref="Record.Row"/>.</param>
/// <param name="Entry">The index of the log entry.</param>
/// <param name="Offset">Where the value begins in the entry's payload.</param>
/// <param name="Length">The length of the value.</param>
internal readonly record struct LoggedValue(long Row, ulong Entry, int Offset, int Length);

/// <summary>
/// A value's position in a WAL file. The store's segment files can refer to it instead of copying the value.
/// </summary>
/// <param name="Row">The value's id in the store's segment files; see <see cref="Record.Row"/>.</param>
/// <param name="Path">The WAL file.</param>
/// <param name="FileBytes">The disk space that keeping the WAL file takes.</param>
/// <param name="Offset">Where the value begins in the WAL file.</param>
/// <param name="ReportDamage">Marks the WAL file as damaged, given an offset and a description.</param>
internal sealed record ValueLink(long Row, string Path, int FileBytes, int Offset, Action<long, string> ReportDamage);
