namespace Quorate.Server;

/// <summary>A value that is being parsed. The parser's result is discarded once it reports an error.</summary>
internal sealed class SettingInput(RawSetting raw, SettingValues values)
{
    public RawSetting Raw => raw;

    public string Text => raw.Text;

    /// <summary>The values parsed so far: those of the settings that are declared before this one.</summary>
    public SettingValues Values => values;

    public IReadOnlyList<string> Items =>
        raw.Items ?? Text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    public bool IsDiscarded { get; private set; }

    /// <summary>Leaves the setting at its default.</summary>
    public T Skip<T>()
    {
        IsDiscarded = true;
        return default!;
    }

    /// <summary>Reports an error whose message starts with the source of the value.</summary>
    public T Fail<T>(string problem)
    {
        values.AddError($"{raw.Source} {problem}{(raw.IsFromConfiguration ? "." : "")}");
        return Skip<T>();
    }

    /// <summary>Reports an error that quotes the value.</summary>
    public T Reject<T>(string expected) =>
        Fail<T>(raw.IsFromConfiguration ? $"must be {expected}, not '{Text}'" : $"'{Text}' is not {expected}");
}
