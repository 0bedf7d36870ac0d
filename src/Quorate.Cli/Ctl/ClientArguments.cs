using System.CommandLine;
using Quorate.Cli.Ctl.Exec;
using Quorate.Cli.Ctl.Keys;
using Quorate.Server;

namespace Quorate.Cli.Ctl;

/// <summary>
/// Rewrites the arguments of a client command so that they parse as in etcdctl: shared options may precede the command,
/// and a boolean flag accepts a value only after an equals sign.
/// </summary>
internal static class ClientArguments
{
    private const string EndOfOptions = "--";

    public static string[] Normalize(string[] args, Command root)
    {
        args = AttachSecrets(args);
        var (path, shared) = (new List<string>(), new List<string>());
        var command = root;
        var at = 0;
        while (at < args.Length)
        {
            if (ClientOptions.Names.TryGetValue(args[at].Split('=')[0], out var takesWord))
            {
                var words = takesWord && !args[at].Contains('=', StringComparison.Ordinal) ? 2 : 1;
                shared.AddRange(args.Skip(at).Take(words));
                at = Math.Min(at + words, args.Length);
            }
            else if (command.Name == "endpoint" && args[at] == "--cluster")
            {
                // As in etcdctl, --cluster may come between "endpoint" and its subcommand.
                shared.Add(args[at++]);
            }
            else if (command.Subcommands.FirstOrDefault(
                known => known.Name == args[at] || known.Aliases.Contains(args[at])) is { } next)
            {
                path.Add(args[at++]);
                command = next;
            }
            else
            {
                break;
            }
        }

        // Without a valid command, drop the preceding options, so that the error is about the command.
        string[] rest = path.Count == 0 ? args[at..] : [.. shared, .. args[at..]];
        if (command.Name is WatchCommand.Name or ExecCommand.Name)
        {
            rest = TrailingCommand.Mark(rest);
        }

        var settled = command.Options.Any(IsShared) ? SettleSwitches(rest, command) : SpellSwitches(rest, command);
        return [.. path, .. settled.SelectMany(DetachEmptyValue)];

        // Splits "--flag=" into the flag and an empty value. The parser would otherwise use the next word as the value.
        IEnumerable<string> DetachEmptyValue(string word) =>
            word.EndsWith('=') && (ClientOptions.Names.GetValueOrDefault(word[..^1]) || IsSecretFlag(word[..^1]))
            && rest.TakeWhile(other => other != EndOfOptions).Contains(word)
                ? [word[..^1], ""]
                : [word];
    }

    /// <summary>
    /// Hides the value of a <c>--flag=value</c> argument if it is a secret, so that the argument can be printed.
    /// </summary>
    public static string Redact(string word) =>
        word.Split('=', 2) is [var name, _] && IsSecretFlag(name) ? $"{name}=..." : word;

    /// <summary>
    /// Keeps boolean flags from consuming the next word. In "get --prefix true", "true" is the key prefix to read, not
    /// the value of the flag.
    /// </summary>
    public static IEnumerable<string> SettleSwitches(IReadOnlyList<string> args, Command command)
    {
        var end = args.TakeWhile(word => word != EndOfOptions).Count();
        return SpellSwitches(args, command).Select(
            (word, i) => i + 1 < end && bool.TryParse(args[i + 1], out _) && IsSwitch(word, command)
                ? $"{word}={bool.TrueString}"
                : word);
    }

    // The parser knows only true and false, but etcdctl also accepts --prefix=1.
    private static IEnumerable<string> SpellSwitches(IReadOnlyList<string> args, Command command)
    {
        var end = args.TakeWhile(word => word != EndOfOptions).Count();
        return args.Select((word, i) =>
            i < end && word.Split('=', 2) is [var name, var text] && IsSwitch(name, command)
            && BoolText.Parse(text) is { } isOn
                ? $"{name}={isOn}"
                : word);
    }

    // Joins each secret flag and its value into one word, so that a password that looks like an option or a command is
    // never echoed in a usage error.
    private static string[] AttachSecrets(string[] args)
    {
        var words = new List<string>();
        var at = 0;
        for (; at < args.Length && args[at] != EndOfOptions; at++)
        {
            words.Add(IsSecretFlag(args[at]) && at + 1 < args.Length ? $"{args[at]}={args[++at]}" : args[at]);
        }

        return [.. words, .. args[at..]];
    }

    private static bool IsSecretFlag(string name) => SecurityOptions.SecretFlags.Contains(name);

    private static bool IsSwitch(string name, Command command) =>
        command.Options.Any(option => option.Name == name && option.ValueType == typeof(bool));

    private static bool IsShared(Option option) => ClientOptions.Names.ContainsKey(option.Name);
}
