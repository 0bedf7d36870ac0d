using System.Runtime.CompilerServices;

namespace Quorate.Server;

/// <summary>
/// Lets configured values replace a list option's default item. .NET's configuration binder only appends to a list, so
/// the option's setter has to remove that item. Each options object gets its own string instance as the default, and
/// the setter compares by reference. An equal string from configuration or from another object is therefore kept.
/// </summary>
internal sealed class ListDefault(string value)
{
    private readonly ConditionalWeakTable<object, string> _copies = [];

    /// <summary>The default list of an options object.</summary>
    public IReadOnlyList<string> For(object options) => [_copies.GetValue(options, _ => new string(value))];

    /// <summary>
    /// Removes the default item that the configuration binder leaves at the start of a list. Returns null if the list
    /// holds nothing else.
    /// </summary>
    public IReadOnlyList<string>? RemoveFrom(IReadOnlyList<string> list, object options) =>
        list is not [var first, ..] || !_copies.TryGetValue(options, out var own) || !ReferenceEquals(first, own) ? list
        : list.Count > 1 ? [.. list.Skip(1)]
        : null;
}
