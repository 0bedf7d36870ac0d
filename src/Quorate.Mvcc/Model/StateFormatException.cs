namespace Quorate.Mvcc;

/// <summary>A snapshot's bytes are damaged, or of a table or version that this node does not know.</summary>
public sealed class StateFormatException(string message) : Exception(message)
{
    internal static StateFormatException Broken(string table, string invariant) =>
        new($"The snapshot is damaged: table '{table}' fails the check that it {invariant}.");
}
