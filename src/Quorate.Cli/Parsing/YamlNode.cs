namespace Quorate.Cli.Parsing;

/// <summary>A node of a YAML document whose aliases and merge keys are resolved.</summary>
/// <param name="Line">The line where it starts.</param>
internal abstract record YamlNode(long Line)
{
    /// <summary>Whether aliases can refer to it, or to a node inside it.</summary>
    public bool HasAnchor { get; init; }

    /// <summary>Its explicit tag, such as <c>!!binary</c>; null if it has none.</summary>
    public string? Tag { get; init; }

    /// <summary>A single value.</summary>
    /// <param name="Line">The line where it starts.</param>
    /// <param name="Text">Null for YAML's null.</param>
    public sealed record Value(long Line, string? Text) : YamlNode(Line)
    {
        /// <summary>Whether the value was written without quotes.</summary>
        public bool IsPlain { get; init; }

        /// <summary>Whether it stands for the position of a list item.</summary>
        public bool IsIndex { get; init; }
    }

    /// <summary>A sequence.</summary>
    public sealed record List(long Line, IReadOnlyList<YamlNode> Items) : YamlNode(Line);

    /// <summary>A mapping. A key that is written twice is listed twice.</summary>
    public sealed record Map(long Line, IReadOnlyList<(Value Key, YamlNode Node)> Entries) : YamlNode(Line);
}
