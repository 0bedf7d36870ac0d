using System.CommandLine;
using System.CommandLine.Parsing;
using Quorate.Cli.Ctl;
using Quorate.Cli.Serve.Settings;
using Quorate.Cli.Serve.Spellings;
using Quorate.Server;

namespace Quorate.Cli.Shell;

/// <summary>
/// The shell's Permazen-style node flags. With a Raft directory, the shell runs a node in its process.
/// </summary>
internal sealed class NodeFlags
{
    // This flag is accepted even if the shell runs no node, because it also controls the shell's own warnings and stack
    // traces.
    private const string LogLevel = "log-level";

    // The shell's help lists these flags. The help of serve lists the others.
    private static readonly string[] Shown =
        [PermazenSpelling.KvMode, "raft-dir", "raft-identity", "raft-address", LogLevel];

    // Unlike most of the other flags, these do not start a node. They select the shell's Permazen key/value mode.
    private static readonly string[] Modes = [PermazenSpelling.KvMode, PermazenSpelling.SessionMode];

    private static readonly IReadOnlyList<ServeFlag> Own = new PermazenSpelling().Flags;

    private static readonly IReadOnlyList<ServeFlag> Others =
        [.. ServeFlag.Common, new EtcdSpelling().Flags.First(flag => flag.Name == "listen-client-urls")];

    private readonly Dictionary<string, Option> _options =
        Own.Concat(Others).ToDictionary(flag => flag.Name, ToOption);

    /// <summary>Whether the arguments are a Permazen command line, which has flags but no command.</summary>
    /// <remarks>A leading client option does not count, since those may precede a command.</remarks>
    public static bool AreAlone(string[] args) =>
        args.Length > 0 && args[0].StartsWith('-') && !ClientOptions.Names.ContainsKey(args[0].Split('=')[0])
        && Own.Any(flag => args.Any(arg => arg.Split('=')[0] == flag.Written));

    public void AddTo(Command command)
    {
        foreach (var option in _options.Values)
        {
            command.Options.Add(option);
        }

        command.Validators.Add(Validate);
    }

    /// <summary>Whether Permazen's key/value mode is wanted.</summary>
    public bool IsKvMode(ParseResult parsed) => Modes.Any(name => Find(parsed.CommandResult, name) is not null);

    /// <summary>The log level that was given; null for none.</summary>
    public string? LogLevelOf(ParseResult parsed) => LogLevelOf(parsed.CommandResult);

    /// <summary>Whether the flags ask the shell to run a node in its own process.</summary>
    public bool IsWanted(ParseResult parsed) => FirstOfNode(parsed.CommandResult) is not null;

    /// <summary>The given flags, in the form that <c>serve</c> reads.</summary>
    public GivenFlags Given(ParseResult parsed) =>
        new(name => Find(parsed.CommandResult, name), directory: null);

    private string? LogLevelOf(CommandResult result) => Find(result, LogLevel)?.Trim().ToLowerInvariant();

    private ServeFlag? FirstOfNode(CommandResult result) =>
        Own.FirstOrDefault(flag => !Modes.Contains(flag.Name) && Find(result, flag.Name) is not null);

    private string? Find(CommandResult result, string name)
    {
        if (!_options.TryGetValue(name, out var option) || result.GetResult(option) is not { Implicit: false })
        {
            return null;
        }

        return option is Option<bool> isOn ? $"{result.GetValue(isOn)}" : result.GetValue((Option<string?>)option);
    }

    private void Validate(CommandResult result)
    {
        if (Find(result, PermazenSpelling.SessionMode) is { } mode && PermazenSpelling.ValidateMode(mode) is { } fault)
        {
            result.AddError(fault);
        }

        if (LogLevelOf(result) is { } level && !SettingTable.LogLevels.Contains(level))
        {
            result.AddError($"--{LogLevel} '{level}' is not one of {string.Join(", ", SettingTable.LogLevels)}");
        }

        var own = FirstOfNode(result);
        if (own is null
            && Others.FirstOrDefault(flag => flag.Name != LogLevel && Find(result, flag.Name) is not null) is { } other)
        {
            result.AddError($"{other.Written} applies only to an embedded node: add --raft-dir");
        }

        if (own is not null && result.Children.Any(
            child => child is OptionResult { Implicit: false, Option.Name: "--endpoints" }))
        {
            result.AddError($"{own.Written} starts an embedded node and cannot be used with --endpoints");
        }
    }

    private static Option ToOption(ServeFlag flag)
    {
        Option option = flag.IsSwitch ? new Option<bool>(flag.Written) : new Option<string?>(flag.Written);
        option.Description = flag.Name switch
        {
            PermazenSpelling.KvMode => "Permazen's key/value mode: unquoted keys and values are hexadecimal.",
            LogLevel => "Log level: trace, debug, info, warn, error or fatal. [default: warn]",
            "raft-dir" => "Run an embedded node with this data directory.",
            _ => flag.Words,
        };
        option.HelpName = flag.IsSwitch ? null : flag.Value;
        option.Hidden = !Shown.Contains(flag.Name);
        return option;
    }
}
