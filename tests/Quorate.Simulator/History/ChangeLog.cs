using System.Runtime.InteropServices;

namespace Quorate.Simulator;

/// <summary>A put or delete of one key, made by a committed log entry.</summary>
/// <param name="IsDelete">Whether the key was deleted.</param>
/// <param name="Kv">The new version. A delete has only the key and revision.</param>
/// <param name="Before">The version before; null where there was none.</param>
internal readonly record struct KeyChange(bool IsDelete, Pair Kv, Pair? Before)
{
    public override string ToString() => $"{(IsDelete ? "-" : "+")}{Kv}";
}

/// <summary>All changes, by revision. Every watcher on every machine must receive its events in this order.</summary>
internal sealed class ChangeLog
{
    private const long FirstRevision = 2;
    private readonly List<KeyChange> _changes = [];
    private readonly List<int> _beginnings = [];

    /// <summary>Begins the next revision.</summary>
    public void Begin() => _beginnings.Add(_changes.Count);

    /// <summary>Adds a change to the newest revision.</summary>
    public void Add(in KeyChange change) => _changes.Add(change);

    /// <summary>The changes from one revision up to another, both included.</summary>
    public ReadOnlySpan<KeyChange> Between(long from, long upTo)
    {
        var (first, end) = (PlaceOf(from), PlaceOf(upTo + 1));
        return first < end ? CollectionsMarshal.AsSpan(_changes)[first..end] : [];
    }

    private int PlaceOf(long revision)
    {
        var at = Math.Max(0, revision - FirstRevision);
        return at < _beginnings.Count ? _beginnings[(int)at] : _changes.Count;
    }
}
