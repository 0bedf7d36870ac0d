using System.CommandLine;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using System.Text.RegularExpressions;
using Quorate.Cli.Ctl;
using Quorate.Cli.Network;
using Quorate.Cli.Platform;
using Quorate.Cli.Serve;
using Quorate.Cli.Serve.Settings;
using Quorate.Cli.Serve.Spellings;
using Quorate.Cli.Shell;
using Xunit.Sdk;

namespace Quorate.Cli.Tests;

/// <summary>Commands, flags, variables and config keys that scripts depend on never disappear or change.</summary>
public sealed partial class SurfaceTests
{
    private readonly HashSet<string> _variablesRead = [];

    [Fact]
    public void Commands_and_their_flags_are_never_removed() => GoldenList.Verify(
        "commands", EntriesOf("", QuorateCommand.Create(NewSurroundings())));

    [Fact]
    public async Task Shell_commands_and_their_flags_are_never_removed()
    {
        var context = NewSurroundings();
        var unused = new ConnectionOptions { Endpoints = [Ports.TakeAddress()] };
        await using var call = new ClientCall(unused, context);
        await using var session = new ReplSession(
            call, new ReplSettings(), new ReplNotices(context, static (_, _) => { }));

        GoldenList.Verify(
            "shell",
            new ReplCommands(session).Groups.SelectMany(group => group).SelectMany(one => EntriesOf("", one.Syntax)));
    }

    // The serve command accepts flags in several styles, such as etcd's and raftdb's. The command-line parser sees them
    // all as text options, so this test records each flag's style and whether it takes a value.
    [Fact]
    public void Flag_styles_of_serve_are_never_removed()
    {
        (string Style, IReadOnlyList<ServeFlag> Flags)[] styles =
        [
            ("common", ServeFlag.Common), ("etcd", [.. new EtcdSpelling().Flags, .. EtcdOthers.Flags]),
            ("etcd", [.. ServeFlag.Common.Where(
                flag => flag.Name is "auth-token" or "auth-token-ttl" or "bcrypt-cost" or "wal-dir")]),
            ("raftdb", new RaftdbSpelling().Flags), ("permazen", new PermazenSpelling().Flags),
        ];

        GoldenList.Verify("serve-flags", styles.SelectMany(
            style => style.Flags.Select(flag => $"{style.Style} {flag.Written}{(flag.IsSwitch ? "" : " VALUE")}")));
    }

    [Fact]
    public void Config_keys_are_never_removed() => GoldenList.Verify("config-keys", ServeStart.FileKeys);

    [Fact]
    public void Environment_variables_are_never_removed()
    {
        var context = NewSurroundings();
        foreach (var option in OptionsBelow(QuorateCommand.Create(context)).Where(one => one.HasDefaultValue))
        {
            _ = option.GetDefaultValue();
        }

        _ = new ServeStart(context.Environment, () => null).Read(new GivenFlags(_ => null, null), out _);
        _ = (context with { OutputIsTerminal = true }).HasColor;

        // Recording the environment variables that were read misses those that are read only if another one is set. So
        // also derive variable names from every config file key.
        var ofSettings = ServeStart.FileKeys.Select(key => key.ToUpperInvariant().Replace('-', '_'))
            .SelectMany(name => new[] { Variables.OwnPrefix + name, Variables.EtcdPrefix + name });

        GoldenList.Verify(
            "variables",
            _variablesRead.Concat(ofSettings).Where(name => !name.Contains('.', StringComparison.Ordinal))
                .Concat(StringLiterals().Where(text => VariableName().IsMatch(text))));
    }

    [Fact]
    public void Regenerating_a_golden_list_adds_entries_and_never_removes_one()
    {
        var path = Path.GetTempFileName();
        File.WriteAllText(path, "a\nc\n");

        var unlisted = Assert.Throws<TrueException>(() => GoldenList.VerifyFile(path, ["a", "b", "c"], addsNew: false));
        var removed = Assert.Throws<TrueException>(() => GoldenList.VerifyFile(path, ["a", "b"], addsNew: true));
        var after = File.ReadAllText(path);
        File.Delete(path);

        Assert.Matches("QUORATE_REWRITE=1.*\nb\n$", unlisted.Message);
        Assert.Matches("removed or changed.*\nc\n$", removed.Message);
        Assert.Equal("a\nb\nc\n", after);
    }

    private static IEnumerable<string> EntriesOf(string parent, Command command)
    {
        var path = parent + command.Name;
        var flags =
            from option in command.Options
            where path != "quorate serve" || !ServeArguments.IsFlagOfServe(option.Name)
            let value = option.Arity.MinimumNumberOfValues > 0 ? " VALUE" : ""
            from name in option.Aliases.Select(alias => $"{alias}{value} = {option.Name}").Append(option.Name + value)
            select $"{path} {name}";
        return
        [
            path, .. command.Aliases.Select(alias => $"{parent}{alias} = {path}"), .. flags,
            .. command.Subcommands.SelectMany(below => EntriesOf($"{path} ", below)),
        ];
    }

    private static IEnumerable<Option> OptionsBelow(Command command) =>
        command.Options.Concat(command.Subcommands.SelectMany(OptionsBelow));

    // Returns the CLI's string literals, to find variables that individual commands read or set for child processes.
    private static List<string> StringLiterals()
    {
        using var assembly = new PEReader(File.OpenRead(typeof(QuorateCommand).Assembly.Location));
        var metadata = assembly.GetMetadataReader();
        var literals = new List<string>();
        for (var at = MetadataTokens.UserStringHandle(1); !at.IsNil; at = metadata.GetNextHandle(at))
        {
            literals.Add(metadata.GetUserString(at));
        }

        return literals;
    }

    [GeneratedRegex("^(QUORATE|ETCD|ETCDCTL)(_[A-Z]+)+$")]
    private static partial Regex VariableName();

    private CliContext NewSurroundings() => new()
    {
        Out = TextWriter.Null,
        Error = TextWriter.Null,
        RawOut = Stream.Null,
        RawIn = Stream.Null,
        OutputIsTerminal = false,
        IsInteractive = false,
        Environment = name =>
        {
            _variablesRead.Add(name);
            return name == "TERM" ? "xterm" : null;
        },
    };
}
