namespace Quorate.Server;

/// <summary>The syntax and range of a setting's values.</summary>
/// <param name="Placeholder">Stands for the value in the help text.</param>
internal abstract record SettingType(string Placeholder)
{
    public const string SwitchPlaceholder = "true|false";
}

/// <summary>A <see cref="SettingType"/> with its parser.</summary>
internal sealed record SettingType<T>(string Placeholder, Func<SettingInput, T> Parse) : SettingType(Placeholder)
{
    /// <summary>Writes a value so that <see cref="Parse"/> accepts it.</summary>
    public Func<T, string> Format { get; init; } = static value => FormattableString.Invariant($"{value}");

    /// <summary>Converts or validates each value that was parsed.</summary>
    public SettingType<T> Then(Func<SettingInput, T, T> next) => this with
    {
        Parse = input => Parse(input) is var value && input.IsDiscarded ? value : next(input, value),
    };

    public SettingType<T> SkipIf(Func<SettingInput, bool> isSkipped) =>
        this with { Parse = input => isSkipped(input) ? input.Skip<T>() : Parse(input) };

    public SettingType<T> EmptyIsDefault() => SkipIf(static input => input.Text.Length == 0 && input.Raw.Items is null);

    public SettingType<T> ZeroIsDefault() => Then(static (input, value) => IsZero(value) ? input.Skip<T>() : value);

    public SettingType<T> ZeroIs(T meaning) => Then((_, value) => IsZero(value) ? meaning : value);

    /// <summary>
    /// Uses a different parser for values from .NET configuration, where etcd's flag conventions, such as 0 for the
    /// default, do not apply.
    /// </summary>
    public SettingType<T> InConfiguration(Func<SettingInput, T> parse) =>
        this with { Parse = input => input.Raw.IsFromConfiguration ? parse(input) : Parse(input) };

    private static bool IsZero(T value) => EqualityComparer<T>.Default.Equals(value, default);
}
