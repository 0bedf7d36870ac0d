namespace Quorate.Cli.Ctl.Dumps;

/// <summary>A node of a JSON or YAML document to write. Its children may be created as they are enumerated.</summary>
internal abstract record SettingNode
{
    private SettingNode()
    {
    }

    /// <summary>A value, or the name of one.</summary>
    /// <param name="Text">The text.</param>
    /// <param name="IsPlain">Whether it has no quotes, so that a parser derives its type from the text.</param>
    public sealed record Value(string Text, bool IsPlain) : SettingNode
    {
        /// <summary>An explicit YAML type, such as <c>!!float</c>.</summary>
        public string? Tag { get; init; }

        /// <summary>Whether YAML may show its lines as a block.</summary>
        public bool AllowsBlock { get; init; }
    }

    public sealed record List(IEnumerable<SettingNode> Items) : SettingNode;

    public sealed record Map(IEnumerable<(Value Name, SettingNode Node)> Children) : SettingNode;
}
