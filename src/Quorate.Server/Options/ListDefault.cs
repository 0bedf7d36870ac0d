using System.Runtime.CompilerServices;

namespace Quorate.Server;

/// <summary>
/// The default of a list option. Configured values should replace it, but .NET's configuration binder appends them to
/// the property's current list. So each options object gets its own instance of the default string, which the setter
/// recognizes by reference and removes. An equal string from configuration or from another object is kept.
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
