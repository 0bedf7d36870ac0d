using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Client;
using Quorate.Server;
using Shared;

namespace Quorate.Cli.Ctl.Policies;

/// <summary>The settings of <c>quorate policy set</c>.</summary>
internal sealed class PolicyOptions
{
    // A unit is required. If a user meant 30 days, reading "30" as seconds would discard history that they wanted.
    private readonly Option<TimeSpan> _history = Create<TimeSpan>(
        "--keep-history", "DURATION", "Keep the prefix's changes this long, despite compactions.",
        "a duration with a unit, such as 12h or 30d",
        static text => DurationText.TryParse(text, out var time) ? time : null);

    private readonly Option<long> _bytes = Create<long>(
        "--max-bytes", "SIZE", "Limit the total size of the prefix's current keys and values.",
        "a size such as 4096, 500kB or 10MiB",
        static text => ByteSize.TryParse(text, out var size) && size >= 0 ? size : null);

    private readonly Option<long> _keys = NumberOption.Create("--max-keys", "Limit the number of the prefix's keys.");

    private readonly Option<long> _rate = NumberOption.Create(
        "--max-requests-per-second", "Limit the user's request rate at each member.");

    private readonly Option<long> _watchers = NumberOption.Create(
        "--max-watchers", "Limit the user's watchers at each member.");

    private readonly Option<long> _leases = NumberOption.Create(
        "--max-leases", "Limit the user's leases at each member.");

    public PolicyOptions(Command command) => Array.ForEach([.. OfPrefix, .. OfUser], command.Options.Add);

    private Option[] OfPrefix => [_history, _bytes, _keys];

    private Option[] OfUser => [_rate, _watchers, _leases];

    public PrefixPolicySettings ForPrefix(ParseResult parsed)
    {
        Check(parsed, OfPrefix, OfUser, "applies to a user; use --for-user NAME instead of a prefix");
        return new PrefixPolicySettings
        {
            KeepHistory = Find(parsed, _history),
            MaxBytes = Find(parsed, _bytes),
            MaxKeys = Find(parsed, _keys),
        };
    }

    public UserPolicySettings ForUser(ParseResult parsed)
    {
        Check(parsed, OfUser, OfPrefix, "applies to a prefix; give one instead of --for-user");
        return new UserPolicySettings
        {
            MaxRequestsPerSecond = Find(parsed, _rate),
            MaxWatchers = Find(parsed, _watchers),
            MaxLeases = Find(parsed, _leases),
        };
    }

    private static void Check(ParseResult parsed, Option[] own, Option[] others, string advice)
    {
        if (Array.Find(others, option => parsed.GetResult(option) is not null) is { } misplaced)
        {
            throw CommandException.Usage($"{misplaced.Name} {advice}");
        }

        if (own.All(option => parsed.GetResult(option) is null))
        {
            throw CommandException.Usage(
                $"give at least one of {string.Join(", ", own.Select(static option => option.Name))}");
        }
    }

    private static T? Find<T>(ParseResult parsed, Option<T> option)
        where T : struct => parsed.GetResult(option) is null ? null : parsed.GetValue(option);

    private static Option<T> Create<T>(
        string name, string helpName, string description, string expected, Func<string, T?> parse)
        where T : struct => new(name)
        {
            Description = description,
            HelpName = helpName,
            CustomParser = result =>
            {
                var text = result.Tokens.Count > 0 ? result.Tokens[^1].Value : "";
                var value = parse(text);
                if (value is null)
                {
                    result.AddError($"{name} '{text}' is not {expected}");
                }

                return value ?? default;
            },
        };
}
