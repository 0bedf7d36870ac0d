using System.Runtime.CompilerServices;

namespace Quorate.Server;

/// <summary>
/// The default of a list option, which configured values replace. The configuration binder reads the property, appends
/// the configured values and assigns the result. Each options object therefore has its own copy of the default string,
/// which its setter recognizes by reference. An equal string from configuration or from another object is kept.
/// </summary>
internal sealed class ListDefault(string value)
{
    private readonly ConditionalWeakTable<object, string> _copies = [];

    /// <summary>The default list of an options object.</summary>
    public IReadOnlyList<string> For(object options) => [_copies.GetValue(options, _ => new string(value))];

    /// <summary>An assigned list without the object's own default, or null if that is all it has.</summary>
    public IReadOnlyList<string>? RemoveFrom(IReadOnlyList<string> list, object options) =>
        list is not [var first, ..] || !_copies.TryGetValue(options, out var own) || !ReferenceEquals(first, own) ? list
        : list.Count > 1 ? [.. list.Skip(1)]
        : null;
}
