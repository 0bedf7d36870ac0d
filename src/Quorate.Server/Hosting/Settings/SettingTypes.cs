using System.Security.Authentication;
using Quorate.Node;
using Strings = System.Collections.Generic.IReadOnlyList<string>;

namespace Quorate.Server;

/// <summary>The types in the <see cref="SettingTable"/>; see docs/reference/configuration.md.</summary>
internal static class SettingTypes
{
    public static readonly SettingType<bool> Switch = new(
        SettingType.SwitchPlaceholder, input => BoolText.Parse(input.Text) ?? input.Reject<bool>("true or false"))
    {
        Format = isOn => isOn ? "true" : "false",
    };

    public static readonly SettingType<string> FilePath =
        OptionalText("FILE").Then((input, path) => input.Values.ExpandPath(path));

    /// <summary>A password. In .NET configuration, surrounding whitespace is part of it.</summary>
    public static readonly SettingType<string> Secret =
        OptionalText("PASSWORD").InConfiguration(input => input.Raw.Written);

    public static readonly SettingType<long> SignedSize =
        new("SIZE", input => ParseSize(input, long.MinValue)) { Format = ByteSize.Format };

    public static readonly SettingType<long> Size = SignedSize with { Parse = input => ParseSize(input, min: 0) };

    /// <summary>
    /// A non-negative integer. A negative value from .NET configuration is parsed anyway, and is checked later when the
    /// options are validated.
    /// </summary>
    public static readonly SettingType<int> Count = Number(0).InConfiguration(Number(int.MinValue).Parse);

    public static readonly SettingType<long> LargeNumber = new("N", input =>
        NumberText.TryParseInteger(input.Text, out var number) && number >= 0
            ? number
            : input.Reject<long>("a whole number of 0 or more"));

    public static readonly SettingType<TimeSpan> Duration =
        new("DURATION", ParseDuration) { Format = DurationText.Format };

    public static readonly SettingType<TimeSpan> Milliseconds =
        (Duration with { Placeholder = "MS", Parse = ParseMilliseconds }).InConfiguration(ParseDuration);

    public static readonly SettingType<TimeSpan> Seconds =
        (Duration with { Placeholder = "SECONDS", Parse = ParseSeconds }).InConfiguration(ParseDuration);

    // A list of URLs. A list from .NET configuration may be empty, and its URLs are not normalized. Normalizing them
    // would change an embedded node's cluster id, which is computed from their exact text.
    public static readonly SettingType<Strings> Urls = ListOf("URLS")
        .Then((input, _) => UrlList.TryParse(input.Text, out var urls) is { } fault ? input.Fail<Strings>(fault) : urls)
        .InConfiguration(input => input.Items);

    public static readonly SettingType<IReadOnlyList<StartMember>> MemberList = new("NAME=URL,...", ParseMembers);

    public static readonly SettingType<Strings> JoinTargets = ListOf("HOST:PORT,...").Then((input, targets) =>
        targets.Select(target => JoinOptions.ParseTarget(target, out _)).OfType<string>().FirstOrDefault() is { } fault
            ? input.Fail<Strings>(fault)
            : targets.Count == 0 && !input.Raw.IsFromConfiguration ? input.Fail<Strings>("lists no address") : targets);

    public static readonly SettingType<Strings> OriginList = ListOf("ORIGIN,...")
        .Then((input, origins) => [.. origins.Select(origin => ParseOrigin(input, origin.TrimEnd('/')))]);

    public static readonly SettingType<HistoryKept> Retention =
        new("VALUE", ParseRetention) { Format = kept => DurationText.Format(kept.Period.GetValueOrDefault()) };

    public static readonly SettingType<Compat> CompatMode = new("none|raftdb|balsa", input =>
        ParseEnum<Compat>(input.Text) ?? input.Reject<Compat>("one of none, raftdb, balsa"));

    public static readonly SettingType<SslProtocols> TlsVersion = new("TLS1.2|TLS1.3", input =>
        (TlsOptions.ParseVersion(input.Text) ?? ParseEnum<SslProtocols>(input.Text))
            is (SslProtocols.Tls12 or SslProtocols.Tls13) and var version
            ? version
            : input.Reject<SslProtocols>("TLS1.2 or TLS1.3"))
    {
        Format = version => version == SslProtocols.Tls12 ? "TLS1.2" : "TLS1.3",
    };

    public static SettingType<string> Text(string placeholder) =>
        new(placeholder, input => input.Text.Length > 0 ? input.Text : input.Fail<string>("is empty"));

    public static SettingType<string> OptionalText(string placeholder) => Text(placeholder).EmptyIsDefault();

    public static SettingType<Strings> ListOf(string placeholder) =>
        new(placeholder, input => input.Items) { Format = items => string.Join(',', items) };

    public static SettingType<string> OneOf(params Strings words) => new(string.Join('|', words), input =>
        words.FirstOrDefault(word => word.Equals(input.Text, StringComparison.OrdinalIgnoreCase))
        ?? input.Reject<string>($"one of {string.Join(", ", words)}"));

    /// <summary>An integer that is capped at <see cref="int.MaxValue"/>. etcd uses 2^32 - 1 for "no limit".</summary>
    public static SettingType<int> Number(int min, long max = uint.MaxValue) => new("N", input =>
        NumberText.TryParseInteger(input.Text, out var number) && number >= min && number <= max
            ? (int)Math.Min(number, int.MaxValue)
            : input.Reject<int>($"a number from {min} to {max}"));

    private static T? ParseEnum<T>(string text)
        where T : struct, Enum =>
        Enum.TryParse<T>(text, ignoreCase: true, out var value) && Enum.IsDefined(value) ? value : null;

    private static long ParseSize(SettingInput input, long min) =>
        ByteSize.TryParse(input.Text, out var bytes) && bytes >= min
            ? bytes
            : input.Reject<long>("a number of bytes, such as 1048576, 512MiB or 8GiB");

    private static TimeSpan ParseDuration(SettingInput input)
    {
        var text = input.Text.Length > 0 ? input.Text : "0";
        if (input.Raw.IsFromFile && NumberText.TryParseInteger(text, out var nanoseconds) && nanoseconds >= 0)
        {
            if (nanoseconds is > 0 and < 1_000_000)
            {
                input.Values.Notes.Add(
                    $"{input.Raw.Source} is {nanoseconds} nanoseconds. If you meant another unit, add it, as in 5s.");
            }

            text = $"{nanoseconds}ns";
        }

        var isValid = input.Raw.IsFromConfiguration
            ? DurationText.TryParseSetting(text, out var duration)
            : DurationText.TryParse(text, out duration);
        return isValid ? duration : input.Reject<TimeSpan>("a duration with a unit, such as 5s or 1m30s");
    }

    private static TimeSpan ParseMilliseconds(SettingInput input) =>
        ParseWithUnit(input.Text, "ms") is { TotalMilliseconds: >= 1 and <= int.MaxValue and var milliseconds }
            ? TimeSpan.FromMilliseconds((long)milliseconds)
            : input.Reject<TimeSpan>($"a duration such as 500ms, or a number of milliseconds from 1 to {int.MaxValue}");

    private static TimeSpan ParseSeconds(SettingInput input) =>
        ParseWithUnit(input.Text, "s") ?? input.Reject<TimeSpan>("a number of seconds or a duration such as 5m");

    private static TimeSpan? ParseWithUnit(string text, string unit) =>
        DurationText.TryParse(NumberText.TryParseInteger(text, out var count) ? $"{count}{unit}" : text, out var span)
            ? span
            : null;

    private static HistoryKept ParseRetention(SettingInput input)
    {
        var isNumber = NumberText.TryParseInteger(input.Text is "" ? "0" : input.Text, out var number) && number >= 0;
        if (input.Values.CompactionMode == "revision")
        {
            return isNumber ? new(Period: null, number) : input.Reject<HistoryKept>("a number of revisions");
        }

        var period = TimeSpan.FromHours(Math.Clamp(number, 0, (long)TimeSpan.MaxValue.TotalHours / 2));
        return !isNumber && !DurationText.TryParse(input.Text, out period)
            ? input.Reject<HistoryKept>("a duration such as 30m or 7d, or a number of hours")
            : period > TimeSpan.Zero ? new HistoryKept(period) : HistoryKept.All;
    }

    private static IReadOnlyList<StartMember> ParseMembers(SettingInput input) => input.Raw.Items is { } entries
        ? StartList.Group(entries.Select(entry =>
            entry.Split('=', 2, StringSplitOptions.TrimEntries) is [var name, var url]
                ? (name, url)
                : input.Fail<(string, string)>($"must list members as NAME=URL, not '{entry}'")))
        : StartList.TryParse(input.Text, out var members) is { } fault ? input.Fail<StartMember[]>(fault) : members;

    // Validates a web origin. One from .NET configuration is accepted as is, so that an embedded node can allow a
    // special origin such as "null".
    private static string ParseOrigin(SettingInput input, string origin) =>
        origin == WebAccess.Any || input.Raw.IsFromConfiguration
        || (Uri.TryCreate(origin, UriKind.Absolute, out var url) && url is { PathAndQuery: "/", Host.Length: > 0 })
            ? origin
            : input.Fail<string>($"'{origin}' is not * or an origin such as https://ops.example.com");
}
